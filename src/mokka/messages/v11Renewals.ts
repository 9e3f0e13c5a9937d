/** The messages of renewals, which came with protocol version 11. */
import { z } from 'zod';
import { KEY_BYTES_MAX, RENEWED_PAIRS_MAX } from '../../limits';
import { bytes, entryNumber, messageCodec, number } from './fields';
import type { RenewedMessage, RenewMessage } from './LogMessage';

const RENEW = 24;

const key = bytes.refine(({ length }) => length > 0 && length <= KEY_BYTES_MAX);
const pairs = z.array(z.tuple([key, entryNumber])).max(RENEWED_PAIRS_MAX);

export const renew = messageCodec({
  tag: RENEW,
  schema: z.tuple([z.literal(RENEW), number, entryNumber.nullable(), pairs]),
  toWire: (message: RenewMessage) => [
    RENEW,
    message.id,
    message.votesInTerm ?? null,
    message.pairs.map((pair): [Buffer, number] => [pair.key, pair.logNumber]),
  ],
  fromWire: (wire) => ({
    type: 'renew',
    id: wire[1],
    votesInTerm: wire[2] ?? undefined,
    pairs: wire[3].map((pair) => ({ key: pair[0], logNumber: pair[1] })),
  }),
});

const RENEWED = 25;

const results = z.array(z.enum(['renewed', 'changed', 'unrenewable'])).max(RENEWED_PAIRS_MAX);

export const renewed = messageCodec({
  tag: RENEWED,
  schema: z.tuple([z.literal(RENEWED), number, results.nullable()]),
  toWire: (message: RenewedMessage) => [RENEWED, message.id, message.results],
  fromWire: (wire) => ({ type: 'renewed', id: wire[1], results: wire[2] }),
});
