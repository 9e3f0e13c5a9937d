import type { Socket } from 'node:net';
import {
  connect,
  type SecureContext,
  type TLSSocket,
  createServer,
  type SecureContextOptions,
  type Server,
} from 'node:tls';
import { endsOf } from '../../system/endsOf';
import { HANDSHAKE_MS_MAX } from '../../limits/connections';

/** The TLS handshake between nodes, on the connecting and on the accepting side. */

/** The result of a handshake. At most one of the two is called, and only once. */
export interface HandshakeEnd {
  secured(tls: TLSSocket): void;
  failed(error: Error): void;
}

/** Begins TLS on a connection, on one of its sides. The caller must handle the connection's 'close'. */
export type Handshake = (raw: Socket, end: HandshakeEnd) => void;

/** The connecting side of TLS. */
export function connectTls(secureContext: SecureContext): Handshake {
  return (raw, end) => {
    // The caller compares the certificate's key. The issuer does not matter.
    const tls = connect({ socket: raw, secureContext, rejectUnauthorized: false });
    const failed = (error: Error): void => end.failed(error);
    tls.once('error', failed);
    tls.once('secureConnect', () => {
      tls.off('error', failed);
      end.secured(tls);
    });
  };
}

/**
 * The accepting side of TLS. It uses Node's tls.Server, which does not listen here, but gets connections
 * through its 'connection' event, as documented. A TLSSocket made directly on an accepted socket reports
 * errors after the handshake only by `_tlsError`, to which tls.Server listens. It emits neither 'error' nor
 * 'close', and keeps buffering what arrives.
 */
export class TlsAcceptor {
  private readonly server: Server;
  /**
   * Handshakes in progress, by the two addresses of their connections. The server's events identify a
   * connection by nothing else.
   */
  private readonly inFlight = new Map<string, HandshakeEnd>();

  constructor(options: SecureContextOptions) {
    this.server = createServer({
      ...options,
      // The caller compares the certificate's key. The issuer does not matter.
      requestCert: true,
      rejectUnauthorized: false,
      handshakeTimeout: HANDSHAKE_MS_MAX,
    });
    this.server.on('secureConnection', (tls) => {
      const end = this.take(tls);
      if (end === undefined) tls.destroy();
      else end.secured(tls);
    });
    this.server.on('tlsClientError', (error, tls) => this.take(tls)?.failed(error));
  }

  readonly accept: Handshake = (raw, end) => {
    const ends = endsOf(raw);
    this.inFlight.set(ends, end);
    raw.once('close', () => {
      if (this.inFlight.get(ends) === end) this.inFlight.delete(ends);
    });
    this.server.emit('connection', raw);
  };

  private take(tls: TLSSocket): HandshakeEnd | undefined {
    const ends = endsOf(tls);
    const end = this.inFlight.get(ends);
    this.inFlight.delete(ends);
    return end;
  }
}
