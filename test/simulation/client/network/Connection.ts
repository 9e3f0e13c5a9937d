import { StringDecoder } from 'node:string_decoder';
import type { AnswerHead } from '../../../../src/client/answers/answers';
import { NotSent, type OutgoingRequest, type Transfer } from '../../../../src/client/transports/Transport';
import type { SimulatedProcess } from '../../simulator/SimulatedProcess';
import type { ClientProcess } from '../ClientProcess';
import type { Pipe } from './Pipe';
import { SimulatedServer } from './SimulatedServer';
import { SimulatedRequest, SimulatedSocket, type Reply, type SimulatedResponse } from './standIns';

/** The part of the network that a connection uses. */
export interface ConnectionSurroundings {
  readonly program: ClientProcess;
  readonly hasBalancer: boolean;
  /** Whether a gateway answers each request with 429. */
  readonly limitsRate: boolean;
  /** Called before the head of an answer leaves its node. */
  readonly onAnswer: (connection: Connection) => void;
}

const TOO_MANY_REQUESTS: readonly Reply[] = [
  { kind: 'head', status: 429, headers: { 'retry-after': '1' } },
  { kind: 'bytes', bytes: Buffer.from('Too Many Requests') },
  { kind: 'end' },
];

/** The trace shows this many characters of a piece. */
const SHOWN_LENGTH = 110;

/** A connection of HTTP/1.1 from a program to a node, with both its ends. It carries one request at a time. */
export class Connection {
  /** The request in flight; null while the connection is idle or closed. */
  answer: Answer | null = null;
  isClosed = false;
  /** When its last request ended, ms. */
  idleSince = 0;
  /** The steps that wait for the handshake; null after it. */
  private unsent: (() => void)[] | null = [];
  private isBodyOpen = false;
  private peer: SimulatedProcess | null = null;
  private response: SimulatedResponse | null = null;
  private readonly socket = new SimulatedSocket((reply) => this.peer?.answer(() => this.reply(reply)));

  constructor(
    readonly name: string,
    readonly origin: string,
    readonly node: number,
    readonly up: Pipe,
    readonly down: Pipe,
    private readonly network: ConnectionSurroundings,
  ) {
    down.onEmpty = () => this.peer?.handle(() => this.socket.emit('sent'));
    up.send(() => this.accept());
  }

  /** @param onBody called with each part of the body */
  send(url: URL, request: OutgoingRequest, onBody: (text: string) => void): Transfer {
    const { method, body = '', staysOpen } = request;
    const target = url.pathname + url.search;
    const answer = (this.answer = new Answer(`${method} ${target}`, this.network.hasBalancer ? 1 : 0));
    const length = staysOpen
      ? { 'transfer-encoding': 'chunked' }
      : { 'content-length': String(Buffer.byteLength(body)) };
    const headers = { host: url.host, 'user-agent': 'mokka-cluster-client', ...length, ...request.headers };
    const incoming = new SimulatedRequest(this.socket, method, target, headers);
    const push = (piece: Buffer | null): void => this.atNode(() => incoming.push(piece));
    const write = (text: string | null): void => {
      if (this.answer !== answer || text === '') return;
      answer.keepsAlive = true;
      this.isBodyOpen = text !== null;
      if (text === null) {
        this.whenConnected(() => this.up.send(() => push(null)));
        this.releaseIfDone();
        return;
      }
      onBody(text);
      this.note(`> ${shown(text)}`);
      this.whenConnected(() => this.up.sendBytes(Buffer.from(text), push));
    };
    this.note(`> ${answer.request}${staysOpen ? ', stays open' : ''}`);
    this.isBodyOpen = true;
    this.whenConnected(() => this.up.send(() => this.serve(incoming)));
    write(body);
    if (!staysOpen) write(null);
    const abort = (): void => {
      if (this.answer === answer) this.close('aborted');
    };
    const unref = (): void => void (answer.keepsAlive = false);
    return {
      head: answer.head,
      read: () => answer.read(),
      isReadable: () => answer.isReadable,
      write,
      unref,
      abort,
    };
  }

  /** Closes the program's end. A node goes on with a request that it has got whole. */
  close(reason: string): void {
    const { socket } = this;
    this.note(reason);
    this.isClosed = true;
    this.answer?.finish(this.unsent === null ? new Error(reason) : new NotSent(new Error(reason)));
    this.answer = null;
    this.up.dropUnsent();
    this.up.send(() =>
      this.atNode(() => {
        socket.readable = false;
        if (this.response?.req.complete === true && !this.response.closed) socket.emit('end');
        else socket.destroy();
      }),
    );
  }

  /** Both ends lose the connection. */
  reset(): void {
    this.reply({ kind: 'close' });
    this.resetNodesEnd();
  }

  private resetNodesEnd(): void {
    this.up.send(() => {
      this.down.dropUnsent();
      this.atNode(() => this.socket.destroy());
    });
  }

  /** The kernel accepts connections for a frozen process too. */
  private accept(): void {
    this.peer = this.network.program.cluster.processAt(this.node);
    if (this.peer === null) this.reply({ kind: 'close' });
    this.atNode((server) => server.accept(this.socket));
    this.down.send(() =>
      this.atProgram(() => {
        for (const send of this.unsent ?? []) send();
        this.unsent = null;
      }),
    );
  }

  private whenConnected(send: () => void): void {
    if (this.unsent === null) send();
    else this.unsent.push(send);
  }

  private serve(incoming: SimulatedRequest): void {
    if (this.network.limitsRate) for (const reply of TOO_MANY_REQUESTS) this.reply(reply);
    else this.atNode((server) => (this.response = server.serve(incoming)));
  }

  private reply(reply: Reply): void {
    const arrive = (part: Reply): void => {
      if (this.isClosed) this.resetNodesEnd();
      else this.atProgram(() => this.receive(part));
    };
    if (reply.kind === 'head') this.network.onAnswer(this);
    if (reply.kind === 'bytes') this.down.sendBytes(reply.bytes, (bytes) => arrive({ kind: 'bytes', bytes }));
    else this.down.send(() => arrive(reply));
  }

  private receive(reply: Reply): void {
    if (reply.kind === 'head') this.note(`< ${reply.status}`);
    if (reply.kind === 'bytes') this.note(`< ${shown(reply.bytes.toString())}`);
    if (reply.kind === 'close') this.close('closed by the other side');
    this.answer?.take(reply);
    this.releaseIfDone();
  }

  private releaseIfDone(): void {
    if (this.answer?.end !== 'whole') return;
    if (this.answer.closesConnection) this.close('closed after its answer');
    else if (!this.isBodyOpen) this.answer = null;
    this.idleSince = this.network.program.now();
  }

  private atNode(event: (server: SimulatedServer) => void): void {
    const { peer } = this;
    peer?.handle(() => {
      if (!this.socket.destroyed) event(SimulatedServer.of(peer, this.network.program.cluster));
    });
  }

  private atProgram(event: () => void): void {
    this.network.program.handle(() => {
      if (!this.isClosed) event();
    });
  }

  private note(words: string): void {
    this.network.program.note(`${this.name} ${words}`);
  }
}

/** An answer, as the client reads it. */
class Answer {
  readonly head: Promise<AnswerHead>;
  end: 'whole' | Error | null = null;
  closesConnection = false;
  /** Whether the process would wait for it before it ends. */
  keepsAlive = true;
  private text = '';
  private readonly decoder = new StringDecoder();
  private resolve: (head: AnswerHead) => void = () => undefined;
  private reject: (error: Error) => void = () => undefined;
  private wake: () => void = () => undefined;

  /** @param localPort a simulated node sees the port 0, so any other means that a proxy is in between */
  constructor(
    readonly request: string,
    private readonly localPort: number,
  ) {
    this.head = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
  }

  take(reply: Reply): void {
    if (reply.kind === 'head') {
      this.closesConnection = reply.headers['connection'] === 'close';
      const { localPort } = this;
      this.resolve({ status: reply.status, localPort, header: (name) => reply.headers[name] ?? null });
    } else if (reply.kind === 'bytes') this.text += this.decoder.write(reply.bytes);
    else if (reply.kind === 'end') this.finish('whole');
    this.wake();
  }

  finish(end: 'whole' | Error): void {
    this.end ??= end;
    if (end !== 'whole') this.reject(end);
    this.wake();
  }

  get isReadable(): boolean {
    return this.text !== '' || this.end !== null;
  }

  async read(): Promise<string | null> {
    while (!this.isReadable) await new Promise<void>((resolve) => (this.wake = resolve));
    const { text, end } = this;
    this.text = '';
    if (text !== '') return text;
    if (end === 'whole' || end === null) return null;
    throw end;
  }
}

function shown(text: string): string {
  return `${text.length} characters: ${text.slice(0, SHOWN_LENGTH).replaceAll('\n', ' ')}`;
}
