/**
 * The files that `npm test` leaves to `npm run test:slow`. Unlike `*.long.test.ts`, CI runs them on the newest
 * Node.js and as on macOS. A file belongs here if it takes more than a second, and another one tests the same promise.
 */
module.exports = `
  integration/{cli/cluster_prompt,embedded/sameCalls,project/scripts}
  integration/operation/{listenAddress,tokens}
  integration/transport/{lifecycle,links,strangers}
  released/{bytes,conversion,messages,packets}
  simulation/{client/plants,client/profiles,knownSeeds}
  simulation/scenarios/{distance,election,idle,log,membership,slowDisks,stories/stories,trimmedPushes}
  unit/cli/{cluster/SocketNode,commands/entryJson,lines/PipePrompt,remote/wrongAnswers}
  unit/cli/transfer/{FileImport,readLogs}
  unit/cli/local/{FollowedNode,NodeClient}
  unit/client/{client,declarations,keys,outcomes,transportChoice,trim}
  unit/embedded/{DirectClient,stopSteps}
  unit/http/{HttpServer,JsonText,bodies,halfClosed,hostileJson,routes/keepAlives,routes/position}
  unit/http/access/{Certificate,revoked}
  unit/http/lines/{NdjsonAppends,heldAnswers}
  unit/mokka/{ReplicatedMokka,beforeConnect,log/RememberedPushes,log/WatchedKeys,messages/ElectionPacket}
  unit/mokka/{pushes/LogApi,pushes/conditions,replication/ReplicatedLog}
  unit/mokka/requests/{KeyReads,NodeReads,Subscriptions}
  unit/{node/tuneForLoad,system/offeredPorts}
  unit/storage/{EmptyEntries,archive/verifyArchives,backup/backupFile,backup/restoreBackup}
  unit/storage/{directory/lock,directory/marker,keys/keys,room/DiskSpaceMonitor}
  unit/storage/durable/{DurableLogStore,keys,receipts}
  unit/storage/durable/faults/{bitFlips,crashes,diskCrashes,killedThenLost,replacedFiles}
  unit/storage/earlier/{crashes,damage,samples}`
  .trim()
  .split(/\s+/)
  .map((name) => `**/test/${name}.test.ts`);
