declare global {
  /** The library of ES2022 lacks this symbol. The declaration merges with those of later libraries, and of Node.js. */
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/** Where a runtime lacks the symbol, bundlers use the registered one for `await using`. */
export const DISPOSE: typeof Symbol.asyncDispose =
  (Symbol as Partial<SymbolConstructor>).asyncDispose ?? (Symbol.for('Symbol.asyncDispose') as never);
