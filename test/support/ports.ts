/**
 * Ports for servers that a test starts later, or starts again. A server that listens at once, and only once, asks the system
 * for port 0 instead. Such a port is safe only while the server holds it: afterwards the system may hand it out again at once.
 *
 * So the ranges here are below the system's, and apart from the benchmark's (scripts/bench/cluster/freePorts.ts).
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { isFree } from '../../scripts/bench/cluster/freePorts';
import { HTTP_PORT_OFFSET } from '../../src/config/httpConfig';

export { isFree };

const SINGLE_PORTS = { first: 17_000, end: 21_000 };
const START_PORTS = { first: 23_000, end: 32_000 };
const NODES = 3;
/** A block has ports for nodes, then theirs for HTTP, then those for the HTTP of nodes that took the second ones. */
const BLOCK = 3 * HTTP_PORT_OFFSET;
const RESERVED_MS = 300_000;

/** A port that is free now, and which no other test gets for some minutes. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(SINGLE_PORTS.first, SINGLE_PORTS.end);
    if ((await reserve(port)) && (await isFree(port))) return port;
  }
}

/** A START_PORT whose ports, those for HTTP included, are free now, and which no other test gets for some minutes. */
export async function freeStartPort(): Promise<number> {
  const { first, end } = START_PORTS;
  for (;;) {
    const block = first + BLOCK * randomInt((end - first) / BLOCK);
    const start = block + NODES * randomInt(Math.floor(HTTP_PORT_OFFSET / NODES));
    if (!(await reserve(start))) continue;
    const ports = Array.from({ length: NODES }, (_, index) => [
      start + index,
      start + HTTP_PORT_OFFSET + index,
    ]);
    const free = await Promise.all(ports.flat().map(isFree));
    if (free.every(Boolean)) return start;
  }
}

/**
 * Holds the UDP port of this number, as a lock between test processes. The TCP ports alone would look free while their
 * node starts or is killed.
 */
function reserve(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket('udp4').unref();
    socket.once('error', () => socket.close(() => resolve(false)));
    socket.bind({ port, address: '127.0.0.1', exclusive: true }, () => {
      setTimeout(() => socket.close(), RESERVED_MS).unref();
      resolve(true);
    });
  });
}
