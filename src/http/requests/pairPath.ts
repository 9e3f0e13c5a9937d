import type { HttpExchange } from '../answers/HttpExchange';
import { pairPathSchema } from '../contract/schemas';
import { requireEncoded } from './keyOptions';
import { checked } from './requestBody';

/** The path of the routes for one pair. */
export const ONE_PAIR = {
  path: '/v1/kv/{key}',
  takesSlashes: true,
  pathSchema: pairPathSchema,
};

/** The key in the path `/v1/kv/{key}`. @throws RequestError BAD_ARGUMENT */
export function pairKeyIn({ incoming, path }: HttpExchange): string {
  requireEncoded(incoming.url);
  return checked(path, pairPathSchema).key;
}
