import type { IncomingHttpHeaders } from 'node:http';
import { connect, type ClientHttp2Session } from 'node:http2';

/** A gRPC message begins with one byte that says that it is not compressed, and its length. */
const FRAME_HEAD_BYTES = 5;

/** A call that is not answered in so long has failed, ms. */
const CALL_MS_MAX = 20_000;

/** A minimal gRPC client: unary calls on one connection. */
export class GrpcClient {
  private session: ClientHttp2Session;

  constructor(private readonly port: number) {
    this.session = open(port);
  }

  /** @throws Error when the call is not answered with a message. */
  call(method: string, message: Buffer): Promise<Buffer> {
    if (this.session.closed || this.session.destroyed) this.session = open(this.port);
    return new Promise((resolve, reject) => {
      const call = this.session.request({
        ...{ ':method': 'POST', ':path': method },
        ...{ 'content-type': 'application/grpc', te: 'trailers' },
      });
      const parts: Buffer[] = [];
      let status: unknown;
      call.setTimeout(CALL_MS_MAX, () => call.destroy(new Error(`${method} is not answered`)));
      call.on('response', (headers) => (status = headers['grpc-status']));
      call.on('trailers', (trailers: IncomingHttpHeaders) => (status = trailers['grpc-status']));
      call.on('data', (part: Buffer) => parts.push(part));
      call.on('error', reject);
      call.on('close', () => {
        if (status === '0') resolve(Buffer.concat(parts).subarray(FRAME_HEAD_BYTES));
        else reject(new Error(`${method} ended with status ${String(status)}`));
      });
      call.end(frame(message));
    });
  }

  close(): void {
    this.session.destroy();
  }
}

function open(port: number): ClientHttp2Session {
  const session = connect(`http://127.0.0.1:${port}`);
  // Each call reports its own error.
  session.on('error', () => undefined);
  return session;
}

function frame(message: Buffer): Buffer {
  const head = Buffer.alloc(FRAME_HEAD_BYTES);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

// The part of Protocol Buffers that calls of etcd need: fields of bytes and of whole numbers.

const VARINT = 0;
const BYTES = 2;

/** A field of bytes. */
export function bytesField(number: number, bytes: Buffer): Buffer {
  return Buffer.concat([varint((number << 3) | BYTES), varint(bytes.length), bytes]);
}

/** The first value of a field: bytes, or a whole number as a bigint; null when the message has none. */
export function fieldOf(message: Buffer, number: number): Buffer | bigint | null {
  let at = 0;
  const readVarint = (): bigint => {
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = message.readUInt8(at++);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
  };
  while (at < message.length) {
    const tag = Number(readVarint());
    const kind = tag & 7;
    let value: Buffer | bigint;
    if (kind === VARINT) value = readVarint();
    else if (kind === BYTES) {
      const length = Number(readVarint());
      value = message.subarray(at, at + length);
      at += length;
    } else throw new Error(`a field of kind ${kind} is not known here`);
    if (tag >> 3 === number) return value;
  }
  return null;
}

function varint(number: number): Buffer {
  const bytes: number[] = [];
  let left = number;
  for (; left > 0x7f; left >>>= 7) bytes.push((left & 0x7f) | 0x80);
  return Buffer.from([...bytes, left]);
}
