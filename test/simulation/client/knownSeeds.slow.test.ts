import { runClientSchedule } from './ClientSchedule';

test.each([
  ['after an outage, the end of a stream on a silent connection does not wait longer', 3710070344],
  ['a stream that a proxy has refused does not stay open', 255189261],
  ['on slow disks, a batch whose second try follows a slow search goes to no third node', 152974417],
  ['on slow disks, a third node that wins a probe does not get the batch at once', 203093347],
  ['a long poll leaves a silent node although a proxy has refused an earlier one', 912321563],
  ['an open request whose end is overdue after a pause is closed a second later', 912321174],
  ['an append that is refused while in doubt does not hold back later ones', 870406062],
  ['puts and watches keep their rules through single faults', 11],
  ['puts and watches keep their rules in a storm', 14],
  ['on slow disks, the write that raises the level goes to no third node', 77],
  ['locks keep their rules through single faults', 610],
  ['a hold takes a lock whose key gets plain logs', 2601],
  ['a hold that was paused past its deadline ends in time', 236964643],
  ['a hold that meets a trim in its last try does not fail with TRIMMED', 3625],
  ['a replaced leader does not refuse the trim of a committed log', 1614],
  ['transactions keep their rules in a storm', 34],
  ['on slow disks, a consumer with a short deadline still makes its last save', 10000000467],
  ['in a distant cluster, a consumer with a short deadline still makes its last save', 10000000468],
  ['the length of an outage does not delay the next failover', 100001000020],
  ['in a distant cluster, a reset causes no warning about the last save', 100001000088],
  ['in a distant cluster, a last save that an operator delays too long loses no event', 100004000298],
  ['in a distant cluster, a scan for stopped keys ends although each page has one log', 100006000338],
  ['an event that always fails is skipped although a pause has delayed its timeout', 100684357525],
])('%s', async (_, seed) => {
  expect((await runClientSchedule({ seed, plant: null, words: false })).failure).toBeNull();
});
