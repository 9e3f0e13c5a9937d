import { badArgument, RequestError } from '../shared/requestErrors';
import { StatusError } from './answers/problemAnswer';
import type { ServedRoute } from './contract/Route';
import type { Allowed } from './access/Origins';

/** The route of a request, with the values from its URL. */
export interface RouteMatch {
  readonly route: Omit<ServedRoute, 'method' | 'path'>;
  /** The value of the route's path parameter, such as `index`. */
  readonly path: Readonly<Record<string, string>>;
  /** The parameters of the query. If a name comes twice, its first value counts. */
  readonly query: Readonly<Record<string, string>>;
}

class PathRoutes {
  private readonly byMethod = new Map<string, ServedRoute>();

  /** @param name the path parameter, which is in braces in `path`; '' if there is none */
  constructor(
    private readonly path: string,
    readonly name: string,
  ) {}

  add(route: ServedRoute): void {
    this.byMethod.set(route.method.toUpperCase(), route);
  }

  /** HEAD is handled as GET: Node sends no body for it. */
  routeFor(method: string): RouteMatch['route'] {
    return this.byMethod.get(method === 'HEAD' ? 'GET' : method) ?? this.wrongMethod;
  }

  private readonly wrongMethod: RouteMatch['route'] = refusing(() => {
    const allow = servedMethods(this.byMethod.keys());
    return new StatusError(405, 'BAD_COMMAND', `${this.path} only allows ${allow}`, { allow });
  });
}

const NOTHING: Readonly<Record<string, string>> = {};
const NAMED = /^([^{}]*\/)\{(\w+)\}(\/[^{}]*)?$/;

/** The origin before the path. Clients send it when they use a proxy, and the proxy may pass it on. */
const ORIGIN = /^https?:\/\/[^/?]*/i;

const NO_TEXT = refusing(() => badArgument('the path is not valid percent-encoded UTF-8: write a % as %25'));

const NO_SUCH_PATH = refusing(
  () =>
    new RequestError(
      'BAD_COMMAND',
      'there is no such path: /openapi.json lists them; after /v1/keys/, write a / in the key as %2F',
    ),
);

/**
 * Finds the route of a request by its path. One segment of the path may be a parameter: the last, as in
 * `/v1/log/{index}`, or the one before it, as in `/v1/keys/{key}/log`. The path is split before it is
 * decoded, so a parameter may contain an encoded slash. With `takesSlashes`, the parameter is the whole rest
 * of the path.
 *
 * The server uses no framework. It would need only the routing, and a framework took as long to find a route
 * as the node takes to read a log.
 */
export class RouteTable {
  private readonly plain = new Map<string, PathRoutes>();
  private readonly named = new Map<string, PathRoutes>();
  /** The paths of the routes with `takesSlashes`, up to their parameter. */
  private readonly starts: string[] = [];

  constructor(routes: readonly ServedRoute[]) {
    for (const route of routes) {
      const [, start = '', name = '', end = ''] = NAMED.exec(route.path) ?? [];
      const paths = name === '' ? this.plain : this.named;
      const key = name === '' ? route.path : namedKey(start, end);
      const pathRoutes = paths.get(key) ?? new PathRoutes(route.path, name);
      pathRoutes.add(route);
      paths.set(key, pathRoutes);
      if (route.takesSlashes === true && !this.starts.includes(start)) this.starts.push(start);
    }
  }

  /**
   * Finds the route for a raw request target. If nothing serves the request, the returned route throws the
   * refusal.
   */
  find(method: string, target: string): RouteMatch {
    const local = target.startsWith('/') ? target : target.replace(ORIGIN, '') || '/';
    const mark = local.indexOf('?');
    const path = mark === -1 ? local : local.slice(0, mark);
    const query = mark === -1 ? NOTHING : readQuery(local.slice(mark + 1));
    const plain = this.plain.get(decoded(path) ?? path);
    if (plain !== undefined) return { route: plain.routeFor(method), path: NOTHING, query };
    const lastAt = this.starts.find((start) => path.startsWith(start))?.length ?? path.lastIndexOf('/') + 1;
    const nameAt = path.lastIndexOf('/', lastAt - 2) + 1;
    return (
      this.findNamed(method, query, [path.slice(0, lastAt), path.slice(lastAt), '']) ??
      this.findNamed(method, query, [
        path.slice(0, nameAt),
        path.slice(nameAt, lastAt - 1),
        path.slice(lastAt - 1),
      ]) ?? { route: NO_SUCH_PATH, path: NOTHING, query }
    );
  }

  private findNamed(
    method: string,
    query: RouteMatch['query'],
    [start, name, end]: readonly [string, string, string],
  ): RouteMatch | null {
    const pathRoutes = name === '' ? undefined : this.named.get(namedKey(decoded(start), decoded(end)));
    if (pathRoutes === undefined) return null;
    const text = decoded(name);
    if (text === null) return { route: NO_TEXT, path: NOTHING, query };
    return { route: pathRoutes.routeFor(method), path: { [pathRoutes.name]: text }, query };
  }
}

/** The map key of a path that has a parameter between `start` and `end`. */
function namedKey(start: string | null, end: string | null): string {
  return `${start ?? ''}{}${end ?? ''}`;
}

/** Decodes the percent-encoding of a path. Returns null if the result is not text. */
function decoded(path: string): string | null {
  if (!path.includes('%')) return path;
  try {
    return decodeURIComponent(path);
  } catch {
    return null;
  }
}

function readQuery(text: string): Readonly<Record<string, string>> {
  const query = Object.create(null) as Record<string, string>;
  for (const [name, value] of new URLSearchParams(text)) query[name] ??= value;
  return query;
}

function refusing(makeError: () => RequestError): RouteMatch['route'] {
  return {
    scope: null,
    serve: () => {
      throw makeError();
    },
  };
}

/** Headers that are allowed with every route. */
const ALWAYS = ['Authorization', 'Content-Type'];

/**
 * The methods that are served if routes have these methods. HEAD is served with GET: Node sends no body for
 * it.
 */
function servedMethods(methods: Iterable<string>): string {
  return [...methods].flatMap((method) => (method === 'GET' ? [method, 'HEAD'] : [method])).join(', ');
}

/** The methods and headers that a page of another origin may use: all those of these routes. */
export function allowedBy(routes: readonly ServedRoute[]): Allowed {
  const methods = new Set(routes.map(({ method }) => method.toUpperCase()).sort());
  const headers = new Set(routes.flatMap((route) => Object.keys(route.headers ?? {})));
  return { methods: servedMethods(methods), headers: [...ALWAYS, ...headers].sort().join(', ') };
}
