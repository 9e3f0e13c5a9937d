/** Yields the items of a source, and takes the next one while the caller works on the present one. */
export async function* readAhead<T>(source: AsyncIterator<T>): AsyncGenerator<T> {
  for (let item = await source.next(); item.done !== true;) {
    const following = source.next();
    // A failure is reported when its item is due.
    following.catch(() => undefined);
    yield item.value;
    item = await following;
  }
}
