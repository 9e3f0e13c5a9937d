import { z } from 'zod';
import type { Command } from '../commands/Command';

export const HTTP_ADDRESS = 'http_address';

/**
 * The result of `http_address`. `address` is null if the node serves no HTTP now. `tokensFile` is null
 * if a program has opened the socket itself.
 */
export const httpAddressSchema = z.object({
  address: z.string().nullable(),
  tokensFile: z.string().nullable(),
});

/**
 * Returns where programs of this machine reach the node's HTTP. Prompts do not have this command, and help
 * does not show it.
 */
export function httpAddressCommand(
  address: () => string | null,
  tokensFile: string | null,
): Command<null, z.infer<typeof httpAddressSchema>> {
  return {
    name: HTTP_ADDRESS,
    usage: HTTP_ADDRESS,
    summary: 'for mokka-cluster import, export and token',
    effect: 'inspect',
    internal: true,
    parse: () => null,
    run: () => Promise.resolve({ address: address(), tokensFile }),
    render: (result) => JSON.stringify(result),
  };
}
