const BACKSLASH = 0x5c;

/**
 * The position after the string that begins at `start`, in a text that JSON.parse has accepted. A regular
 * expression would overflow its stack at a few million characters.
 */
export function jsonStringEnd(text: string, start: number): number {
  for (let quote = text.indexOf('"', start + 1); ; quote = text.indexOf('"', quote + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(quote - 1 - backslashes) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return quote + 1;
  }
}
