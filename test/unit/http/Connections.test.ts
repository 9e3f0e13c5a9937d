import { EventEmitter } from 'node:events';
import { createServer } from 'node:http';
import { Socket } from 'node:net';
import type { HttpExchange } from '../../../src/http/answers/HttpExchange';
import { Connections, HTTP_HALF_CLOSED_PROBE_MS_MAX } from '../../../src/http/Connections';
import { HTTP_IDLE_MS } from '../../../src/limits/http';

afterEach(() => jest.useRealTimers());

test('the pause between probes of a half-closed reader stops growing, above the idle timeout', () => {
  jest.useFakeTimers();
  const server = createServer();
  const connections = new Connections(server, () => 1);
  connections.watch('secureConnection');
  const socket = new Socket();
  server.emit('secureConnection', socket);
  let [probedAt, pause] = [0, 0];
  const probeClient = () => ([probedAt, pause] = [Date.now(), Date.now() - probedAt]);
  connections.begin(socket, { outgoing: new EventEmitter(), probeClient } as unknown as HttpExchange);
  socket.emit('end');
  jest.advanceTimersToNextTimer(40);
  expect(pause).toBe(HTTP_HALF_CLOSED_PROBE_MS_MAX);
  expect(pause).toBeGreaterThan(HTTP_IDLE_MS);
});
