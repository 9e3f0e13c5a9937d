declare global {
  /**
   * TypeScript's library for ES2022 lacks `Symbol.asyncDispose`. This declaration merges with those of later
   * libraries, and of Node.js.
   */
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/**
 * `Symbol.asyncDispose`. Where a browser lacks it, this is the registered symbol that bundlers use for
 * `await using`.
 */
export const DISPOSE: typeof Symbol.asyncDispose =
  (Symbol as Partial<SymbolConstructor>).asyncDispose ?? (Symbol.for('Symbol.asyncDispose') as never);
