/**
 * Deletes a key from a Map that changes with each event. Returns that Map, or a new one if it is empty. V8
 * rebuilds a Map's table after a few deletes. Once a table is in the old generation, all later ones are too,
 * and they keep their entries until a full collection.
 */
export function deleteOrRenew<Key, Value>(map: Map<Key, Value>, key: Key): Map<Key, Value> {
  map.delete(key);
  return map.size === 0 ? new Map<Key, Value>() : map;
}
