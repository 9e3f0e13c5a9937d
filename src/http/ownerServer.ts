import type { ServedNode } from '../api';
import { HttpServer } from './HttpServer';
import { routeContext } from './routeContext';
import { allRoutes } from './routes/allRoutes';
import { ownerRoutes } from './routes/ownerRoutes';

/** Serves all routes without a token. Give it only the connections of the data directory's owner. */
export function ownerServer(
  node: ServedNode,
  tokensFile: string | null,
  unexpected: (error: Error) => void,
): HttpServer {
  const routes = [...allRoutes(false), ...ownerRoutes(tokensFile)];
  return new HttpServer(routes, routeContext(node), { tls: null, guards: null, unexpected });
}
