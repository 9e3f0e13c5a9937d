import type { EventEmitter } from 'node:events';
import { Origins } from '../../../../src/http/access/Origins';
import { Tokens } from '../../../../src/http/access/Tokens';
import { HttpExchange } from '../../../../src/http/answers/HttpExchange';
import { HttpServer } from '../../../../src/http/HttpServer';
import { allRoutes } from '../../../../src/http/routes/allRoutes';
import { STOP_ANSWERS_MS_MAX } from '../../../../src/limits/process';
import { NO_CONSUMERS } from '../../../support/fakes/unused';
import type { SimulatedCluster } from '../../simulator/SimulatedCluster';
import type { SimulatedProcess } from '../../simulator/SimulatedProcess';
import { wrap, type Undo } from '../wrap';
import { SimulatedResponse, type SimulatedRequest, type SimulatedSocket } from './standIns';
import { routeContext } from '../../../../src/http/routeContext';

export const TOKEN = 'simulated';

const HOST = '0.0.0.0';

const servers = new WeakMap<SimulatedProcess, SimulatedServer>();

/**
 * The shipped HTTP server of a simulated node. It never listens: it gets its connections and requests as
 * events.
 */
export class SimulatedServer {
  private readonly server: HttpServer;
  private readonly events: EventEmitter;

  /** Call it in an event of this process. */
  static of(process: SimulatedProcess, cluster: SimulatedCluster): SimulatedServer {
    const server = servers.get(process) ?? new SimulatedServer(process, cluster);
    servers.set(process, server);
    return server;
  }

  private constructor(process: SimulatedProcess, cluster: SimulatedCluster) {
    const unexpected = (error: Error): void =>
      cluster.violated(`the server of node ${process.node} threw ${String(error)}`);
    const node = { ...process.mokka.served, consumers: process.mokka.consumers ?? NO_CONSUMERS };
    const guards = { tokens: new Tokens(null, TOKEN, unexpected), origins: new Origins(HOST, []) };
    this.server = new HttpServer(allRoutes(false), routeContext(node), { tls: null, guards, unexpected });
    // Node's own listener would parse the bytes of a socket.
    this.events = this.server['server'].removeAllListeners('connection');
    this.server['connections'].watch('connection');
  }

  accept(socket: SimulatedSocket): void {
    this.events.emit('connection', socket);
  }

  serve(request: SimulatedRequest): SimulatedResponse {
    const response = new SimulatedResponse(request);
    this.events.emit('request', request, response);
    return response;
  }

  stop(): Promise<void> {
    return this.server.stop(STOP_ANSWERS_MS_MAX);
  }
}

/**
 * Ends each answer in the event that makes it. HttpExchange keeps one list of due answers for a whole
 * process. Simulated nodes share that list, so a frozen one would hold back the answers of all.
 */
export function endAnswersAtOnce(): Undo {
  return wrap(HttpExchange.prototype, 'answer', (answer, _, content) => {
    const { setImmediate } = globalThis;
    Reflect.set(globalThis, 'setImmediate', queueMicrotask);
    try {
      answer(content);
    } finally {
      globalThis.setImmediate = setImmediate;
    }
  });
}
