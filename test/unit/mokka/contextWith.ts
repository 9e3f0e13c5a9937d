import { LOG_LIMITS, type NodeContext, type Outbox } from '../../../src/mokka/context';

/** A context whose clock stands at 0, and whose peers know all messages, unless a test gives other parts. */
export function contextWith({
  send = () => undefined,
  supports = () => true,
  ...given
}: Partial<Omit<NodeContext, 'outbox'> & Outbox> = {}): NodeContext {
  const flushes = { schedule: () => undefined };
  return { clock: { now: () => 0 }, outbox: { send, supports }, limits: LOG_LIMITS, flushes, ...given };
}
