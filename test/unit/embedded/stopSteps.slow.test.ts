import { setImmediate } from 'node:timers/promises';
import { DISPOSE } from '../../../src/client/dispose';
import { DirectServer } from '../../../src/embedded/DirectServer';
import { NodeLife } from '../../../src/embedded/NodeLife';
import { leave } from '../../../src/node/leave';
import { nodesOfEachTest, outcomeOf } from '../../support/embedded/startedNodes';

const start = nodesOfEachTest();
const newLogger = () => ({
  trace: jest.fn(),
  debug: jest.fn(),
  info: jest.fn(),
  warn: jest.fn(),
  error: jest.fn(),
});

test('two stops run each step once, latest first, and closed has the first failure', async () => {
  const life = new NodeLife(newLogger());
  const ran: string[] = [];
  for (const name of ['store', 'cluster'])
    life.onStop(async () => {
      await setImmediate();
      ran.push(name);
      throw new Error(name);
    });
  await Promise.all([life.stop(), life.stop()]);
  expect(ran).toEqual(['cluster', 'store']);
  await expect(life.closed).rejects.toThrow('cluster');
});

test('leave disconnects and ends the remaining requests, although an input fails to stop', async () => {
  const { mokka } = await start({ memory: true });
  const disconnect = jest.spyOn(mokka, 'disconnect');
  const stop = jest.fn().mockRejectedValueOnce(new Error('stuck'));
  await expect(leave(mokka, [{ stop }])).rejects.toThrow('stuck');
  expect(disconnect).toHaveBeenCalledTimes(1);
  expect(stop).toHaveBeenCalledTimes(2);
});

test('the end of an await using stops the node', async () => {
  const node = await start({ memory: true });
  await node[DISPOSE]();
  expect(await outcomeOf(node.log.info())).toBe('NODE_UNREACHABLE');
});

test('an error event is logged, and does not stop the node', async () => {
  const [logger, err] = [newLogger(), new Error('a bad packet')];
  const { mokka, log } = await start({ memory: true, logger });
  mokka.emit('error', err);
  expect(logger.error).toHaveBeenCalledWith({ event: 'error', err }, err.message);
  expect(await outcomeOf(log.append('a', ''))).toBe('ok');
});

test('a server that closes cuts its open requests short at once', async () => {
  const server = new DirectServer((await start({ memory: true })).mokka, jest.fn());
  const headers = { 'content-type': 'application/json' };
  const { head } = server.send('/v1/trim', { method: 'POST', headers, body: '{', staysOpen: true });
  server.close();
  await expect(Promise.race([head, setImmediate()])).rejects.toThrow('cut short');
});
