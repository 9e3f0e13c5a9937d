import { mkdirSync } from 'node:fs';
import type { ServedNode } from '../../../src/api';
import { openCommandSocket, type CommandSocket, type TCPMokka } from '../../../src';
import { FakeHttpNode } from './FakeHttpNode';

/** Opens the sockets of a fake node that has these parts. */
export function openRoutes(
  directory: string,
  parts: Partial<ServedNode> = {},
  node = new FakeHttpNode(),
): Promise<CommandSocket> {
  mkdirSync(directory, { recursive: true });
  return openCommandSocket(Object.assign(node, parts) as unknown as TCPMokka, {
    dataDirectory: directory,
    unexpected: (error) => {
      throw error;
    },
  });
}
