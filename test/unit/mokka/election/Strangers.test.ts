import { STRANGER_CALL_MS, Strangers } from '../../../../src/mokka/election/Joining';

test.each([
  ['this', false],
  ['another', true],
])(
  'a stranger of %s cluster counts as that alone, and is forgotten when it stops calling',
  (_, isForeign) => {
    let now = 0;
    const strangers = new Strangers({ now: () => now });
    strangers.called(isForeign);
    now = STRANGER_CALL_MS - 1;
    expect([strangers.areCalling, strangers.areForeign]).toEqual([!isForeign, isForeign]);
    now++;
    expect([strangers.areCalling, strangers.areForeign]).toEqual([false, false]);
  },
);
