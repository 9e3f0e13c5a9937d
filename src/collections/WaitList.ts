/** Requests that wait until they are answered or their deadline passes, in the order in which they came. */
export class WaitList<Request extends { readonly deadlineAt: number }> {
  private requests: Request[] = [];

  get length(): number {
    return this.requests.length;
  }

  add(request: Request): void {
    this.requests.push(request);
  }

  /**
   * Removes and returns the requests that fulfil a condition. An iteration that has already begun still
   * visits them.
   */
  take(isOver: (request: Request) => boolean): Request[] {
    const over = this.requests.filter(isOver);
    if (over.length > 0) this.requests = this.requests.filter((request) => !isOver(request));
    return over;
  }

  takeOverdue(now: number): Request[] {
    return this.take(({ deadlineAt }) => now >= deadlineAt);
  }

  takeAll(): Request[] {
    return this.take(() => true);
  }

  [Symbol.iterator](): Iterator<Request> {
    return this.requests.values();
  }
}
