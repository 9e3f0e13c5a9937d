// Preloaded into a node of today's release (test/released/level.long.test.ts). SIGUSR2 asks the node for the feature, as a user's command will. The results go to the file that USE_RESULTS names.
const { appendFileSync } = require('node:fs');

const { CHANGING_MEMBERS, ClusterLevel } = require('../../dist/mokka/members/ClusterLevel');
const { follow } = ClusterLevel.prototype;
const levels = new Set();
ClusterLevel.prototype.follow = function followOfNode() {
  levels.add(this);
  return follow.call(this);
};
process.on('SIGUSR2', () => {
  for (const level of levels)
    level.use(CHANGING_MEMBERS, (refusal) =>
      appendFileSync(process.env.USE_RESULTS, `${refusal === null ? 'used' : refusal.reason}\n`),
    );
});
