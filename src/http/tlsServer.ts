import type { IncomingMessage, Server, ServerOptions, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { HTTP_HEAD_MS } from '../limits/http';
import { TLS_VERSION_MIN, type Certificate } from './Certificate';

/** A server over TLS that always uses the current certificate. */
export function createTlsServer(
  options: ServerOptions,
  certificate: Certificate,
  listener: (incoming: IncomingMessage, outgoing: ServerResponse) => void,
): Server {
  const server = createServer(
    { ...options, ...certificate.options, handshakeTimeout: HTTP_HEAD_MS, minVersion: TLS_VERSION_MIN },
    listener,
  );
  // The client speaks no TLS, or does not trust the certificate. Its connection is closed, and nothing is logged.
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  certificate.watch(server);
  return server;
}
