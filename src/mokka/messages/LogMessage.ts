import type { PUSH_CODECS } from './pushCodecs';
import type { REPLICATION_CODECS } from './replicationCodecs';
import type { CALL_CODECS, REQUEST_CODECS } from './requestCodecs';

/**
 * Messages of the log. Most take their types and descriptions from their codecs, in the files `*Codecs.ts`.
 * Decoding checks the limits of every field, so the code after it trusts them.
 */
export type LogMessage =
  | ReplicationMessage
  | DecodedBy<typeof PUSH_CODECS>
  | DecodedBy<typeof REQUEST_CODECS>
  | DecodedBy<typeof CALL_CODECS>;

export type ReplicationMessage = DecodedBy<typeof REPLICATION_CODECS>;

/** Messages of replication that a leader sends. */
export type LeaderMessage = MessageOf<'append' | 'readmit' | 'commit' | 'receipts' | 'needed'>;

export type MessageOf<Type extends LogMessage['type']> = Extract<LogMessage, { readonly type: Type }>;

type DecodedBy<Codecs extends Record<string, { fromWire(wire: unknown): unknown }>> = ReturnType<
  Codecs[keyof Codecs]['fromWire']
>;
