/**
 * The files that `npm test` leaves to `npm run test:slow`. Unlike `*.long.test.ts`, CI also runs them on other versions of
 * Node.js and as on macOS. A file belongs here if it takes over two seconds, and a quicker one tests the same promise.
 */
module.exports = `
  integration/cli/cluster_prompt
  integration/operation/{listenAddress,tokens}
  integration/transport/strangers
  released/packets
  simulation/knownSeeds
  simulation/scenarios/{distance,election,log,membership,slowDisks,stories/stories}
  unit/cli/{cluster/SocketNode,local/FollowedNode,local/NodeClient,remote/wrongAnswers,transfer/FileImport}
  unit/client/{client,declarations,transportChoice,trim}
  unit/http/{HttpServer,halfClosed,routes/position}
  unit/http/access/{Certificate,revoked}
  unit/http/lines/{NdjsonAppends,heldAnswers}
  unit/mokka/pushes/conditions
  unit/storage/{archive/verifyArchives,backup/backupFile,directory/lock,keys/keys,room/DiskSpaceMonitor}
  unit/storage/durable/{faults/bitFlips,faults/crashes,keys}
  unit/storage/earlier/{crashes,damage}`
  .trim()
  .split(/\s+/)
  .map((name) => `**/test/${name}.test.ts`);
