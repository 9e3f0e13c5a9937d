import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { COMMANDS, helpOf } from '../../../../src/prompt/commands/CommandTable';
import { parseErrorHelp, statusOfCode } from '../../../../src/prompt/commands/errorHelp';
import { renderHelp } from '../../../../src/prompt/render/render';
import {
  FileError,
  StartError,
  type FileErrorCode,
  type StartErrorCode,
} from '../../../../src/shared/errors';
import type { RequestErrorCode } from '../../../../src/shared/requestErrors';
import { REPOSITORY } from '../../../support/repository';

describe('errors', () => {
  const listed = parseErrorHelp('errors') ?? [];

  /** The compiler sees to it that none is missing; null: no program sends a nonce of its own. */
  const requestCodes: Record<RequestErrorCode, number | null> = {
    BAD_COMMAND: 2,
    BAD_ARGUMENT: 2,
    TOO_LARGE: 2,
    NOT_FOUND: 3,
    TRIMMED: 15,
    ERASED: null,
    POSITION_FOREIGN: 17,
    NO_LEADER: 4,
    BUSY: 12,
    NODE_UNREACHABLE: 1,
    UNKNOWN_OUTCOME: 5,
    STALE_NONCE: null,
    NONCE_REUSED: null,
    HISTORIES_DIFFER: 13,
    CHANGE_REFUSED: 18,
    LOCK_LOST: 19,
    UNAUTHENTICATED: null,
    FORBIDDEN: null,
    CONDITION_FAILED: 14,
    STORE_FULL: 16,
    INTERNAL: 6,
  };
  const startCodes: Record<StartErrorCode, true> = {
    BAD_CONFIG: true,
    BAD_KEY: true,
    PORT_TAKEN: true,
    CANNOT_LISTEN: true,
    DATA_LOCKED: true,
    DATA_DAMAGED: true,
    DATA_FOREIGN: true,
    STORE_FAILED: true,
  };
  const backupCodes: Record<FileErrorCode, true> = {
    TARGET_EXISTS: true,
    BACKUP_DAMAGED: true,
    BACKUP_FOREIGN: true,
    SAME_CLUSTER: true,
    FILE_FAILED: true,
  };
  const codes = <T extends string>(known: Record<T, true>): T[] => Object.keys(known) as T[];
  const statuses = new Map<string, number | null>([
    ...Object.entries(requestCodes),
    ...codes(startCodes).map((code) => [code, new StartError(code, '').exitStatus] as const),
    ...codes(backupCodes).map((code) => [code, new FileError(code, '').exitStatus] as const),
    ['INVARIANT', 6],
  ]);

  test('help errors lists exactly the known codes, each with its exit status', () => {
    expect(new Map(listed.map(({ code, status }) => [code, status]))).toEqual(statuses);
    for (const [code, status] of statuses) expect(statusOfCode(code)).toBe(status ?? 1);
    for (const { happened, advice } of listed) expect(happened.length * advice.length).toBeGreaterThan(0);
  });

  test('the files of errors have no other code than these and the internal PROTOCOL and MALFORMED_ENTRY', () => {
    const texts = ['shared/errors.ts', 'shared/requestErrors.ts'].map((name) =>
      readFileSync(join(REPOSITORY, 'src', name), 'utf8'),
    );
    const written = texts.join().matchAll(/(?<=')[A-Z]+(?:_[A-Z]+)*(?=')|(?<=^ {2})[A-Z_]+(?=: \d)/gm);
    const known = [...statuses.keys(), 'PROTOCOL', 'MALFORMED_ENTRY'];
    expect([...new Set([...written].map(([code]) => code))].sort()).toEqual(known.sort());
  });
});

describe('help with a word', () => {
  const style = { columns: 80, color: false };

  test.each(['NO_LEADER', 'no_leader', ' NO_LEADER '])('explains the code %j, with advice', (word) => {
    const errors = parseErrorHelp(word) ?? [];
    expect(renderHelp({ errors }, style)).toBe(
      'NO_LEADER (status 4)\n  nothing was committed: try again; info says what is missing',
    );
  });

  test('lists all codes for the word errors, and none without a word', () => {
    expect(parseErrorHelp('errors')?.length).toBeGreaterThan(20);
    expect(parseErrorHelp(' ')).toBeNull();
  });

  test('refuses an unknown word, and suggests the nearest code or command', () => {
    expect(() => helpOf('NO_LEDER')).toThrow('did you mean NO_LEADER?');
    expect(() => helpOf('me')).toThrow('help takes the name of a command or an error code');
    expect(() => helpOf('ad_log')).toThrow('did you mean add_log?');
    expect(() => helpOf('x'.repeat(5000))).toThrow('help errors lists the codes');
  });

  test('shows the usage, summary and details of a command', () => {
    expect(renderHelp(helpOf('list'), style)).toBe(
      'list FROM [COUNT]\n  show the logs from this index on. COUNT is 10 by default, and at most 1000.',
    );
    expect(renderHelp(helpOf('quit'), style)).toBe(
      'exit\n  stop the node, after all earlier commands have finished.',
    );
    for (const { name } of COMMANDS) expect(helpOf(name).commands).toMatchObject([{ name }]);
  });
});
