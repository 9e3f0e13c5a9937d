/** jest's order of files, with the slow ones first. A clean checkout has no times, and a slow file at the end runs alone. */
const { default: Sequencer } = require('@jest/test-sequencer');

// From the list that .ci/run prints. Files that compute alternate with files that wait, so that they run side by side.
const SLOW = `
  members/oldFiles.long project/installation.long retention/retain.long released/rolling.long members/members.long http/client.long
  proxies/proxies.long released/sameResults.long members/unheardRemoval.long released/commandLine.long
  safety/elections.long project/bench.long cli/ends.long project/package.long
  disk/damage.long embedded/imports.long safety/restores.long simulation/command.long safety/histories.long
  released/conversion.long released/running.long cli/one_shot.long recipes/outbox.long cli/remote.long transfer/transfer.long
  released/client.long safety/fuzz.long project/build.long released/members.long
  simulation/plants scenarios/slowDisks faults/bitFlips simulation/schedules
  operation/tokens client/profiles simulation/knownSeeds lines/NdjsonAppends operation/listenAddress
  cli/cluster_prompt cli/tutorial safety/crash`
  .trim()
  .split(/\s+/);

function rankOf({ path }) {
  const rank = SLOW.findIndex((name) => path.endsWith(`/${name}.test.ts`));
  return rank === -1 ? SLOW.length : rank;
}

module.exports = class LongestFirst extends Sequencer {
  sort(tests) {
    return super.sort(tests).sort((one, other) => rankOf(one) - rankOf(other));
  }
};
