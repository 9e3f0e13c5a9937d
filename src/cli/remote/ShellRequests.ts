import http from 'node:http';
import https from 'node:https';
import { CLIENT_IDLE_MS } from '../../client/clientLimits';
import { Endpoints, NodeRequests } from '../../client/NodeRequests';
import { NodeTransfer } from '../../client/nodeTransport';
import type { Transport } from '../../client/Transport';

/** A cluster that is reached over HTTP. */
export interface RemoteCluster {
  readonly endpoints: readonly string[];
  readonly token: string | undefined;
  /** The certificates that https trusts, as PEM; undefined: those that Node.js trusts. */
  readonly ca: string | undefined;
}

/** The requests of a program at the shell. */
export class ShellRequests extends NodeRequests {
  constructor({ endpoints, token, ca }: RemoteCluster) {
    super(new Endpoints(endpoints), token, CLIENT_IDLE_MS, transportTrusting(ca));
  }
}

function transportTrusting(ca: string | undefined): Transport {
  const plain = new http.Agent({ keepAlive: true });
  const secure = new https.Agent({ keepAlive: true, ca });
  return (url, request) =>
    url.startsWith('https:')
      ? new NodeTransfer(https, secure, url, request)
      : new NodeTransfer(http, plain, url, request);
}
