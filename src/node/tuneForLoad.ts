import { avoidFastApiCalls, stopPretenuring } from '../system/v8Flags';

/**
 * Adapts V8's heap to the load of a node, and avoids a crash of V8. Call it in a process that runs little
 * else. Sets no flags on an unknown version of Node.js, or with MOKKA_V8_FLAGS=off.
 */
export function tuneForLoad(): void {
  avoidFastApiCalls();
  // While adds are few, the recent entries survive many collections. V8 would conclude that all entries live
  // long, and under a later load fill the old generation with them.
  stopPretenuring();
}
