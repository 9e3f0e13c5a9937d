import type { ServedNode } from '../api';
import { HTTP_UNREAD_BYTES_MAX } from '../limits/http';
import { KeepAlives } from './answers/KeepAlives';
import { MemoryBudget } from './answers/MemoryBudget';
import type { RouteContext } from './contract/Route';

/** The context of one server's routes, without metrics and members' addresses. */
export function routeContext(node: ServedNode): RouteContext {
  return {
    node,
    writtenLogs: node.storedLogs,
    keepAlives: new KeepAlives(node),
    bytes: new MemoryBudget(),
    readBytes: new MemoryBudget(),
    unread: new MemoryBudget(HTTP_UNREAD_BYTES_MAX),
    metrics: null,
    memberUrls: [],
  };
}
