/** Yields the items of a source, and takes the next one while the caller works on the present one. */
export async function* readAhead<T>(source: AsyncIterator<T>): AsyncGenerator<T> {
  for (let item = await source.next(); item.done !== true;) {
    const following = source.next();
    // Prevents an unhandled rejection. The error is thrown below, when the caller requests that item.
    following.catch(() => undefined);
    yield item.value;
    item = await following;
  }
}
