import { NamedPipes } from './NamedPipes';
import { IS_WINDOWS } from './platform';
import type { SocketKind } from './SocketKind';
import { unixSockets } from './unixSockets';

/** This system's sockets for the lock of a data directory, and for commands. */
export const localSockets: SocketKind = IS_WINDOWS ? new NamedPipes() : unixSockets;
