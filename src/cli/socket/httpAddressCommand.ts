import { z } from 'zod';
import type { Command } from '../commands/Command';

export const HTTP_ADDRESS = 'http_address';

/** null: the node serves no HTTP now. */
export const httpAddressSchema = z.object({ address: z.string().nullable() });

/** Returns where programs of this machine reach the node's HTTP. Prompts do not have this command, and help does not show it. */
export function httpAddressCommand(
  address: () => string | null,
): Command<null, z.infer<typeof httpAddressSchema>> {
  return {
    name: HTTP_ADDRESS,
    usage: HTTP_ADDRESS,
    summary: 'for mokka-cluster import and export',
    effect: 'inspect',
    internal: true,
    parse: () => null,
    run: () => Promise.resolve({ address: address() }),
    render: (result) => JSON.stringify(result),
  };
}
