import { type Members, SavedRegisters } from '../../../../src/mokka/members/Members';

const PRESENT = { term: 2, version: 5 };
const REPORT = { incarnation: 'second', voter: true, version: PRESENT };

/** The saved registers on a leader of three voters, after these reports of the other two. */
function savedBy(reports: Record<'b' | 'c', Partial<typeof REPORT>>): SavedRegisters {
  const members = { register: PRESENT, version: PRESENT, quorum: 2, isVoter: () => true };
  const saved = new SavedRegisters(members as unknown as Members);
  for (const [member, report] of Object.entries(reports)) saved.heard(member, { ...REPORT, ...report });
  return saved;
}

describe('a member that lost its disk', () => {
  const earlier = { version: { term: 2, version: 4 } };

  test('is readmitted when it and a majority without it have the present register', () => {
    expect(savedBy({ b: { voter: false }, c: {} }).mayReadmit('b', 'second')).toBe(true);
  });

  test('is not readmitted by the report of its earlier process', () => {
    expect(savedBy({ b: { incarnation: 'first' }, c: {} }).mayReadmit('b', 'second')).toBe(false);
  });

  test('is not readmitted while it has an earlier register', () => {
    expect(savedBy({ b: { voter: false, ...earlier }, c: {} }).mayReadmit('b', 'second')).toBe(false);
  });

  test('is not readmitted by a majority that needs it, even if it reports to be a voter', () => {
    const saved = savedBy({ b: {}, c: earlier });
    expect([saved.isSaved, saved.mayReadmit('b', 'second')]).toEqual([true, false]);
  });
});
