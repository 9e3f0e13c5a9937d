/**
 * A line end within the line being typed. LF itself is not used, because each version of readline edits it in
 * another way. This is half a surrogate pair, so no input in UTF-8 contains it alone.
 */
export const LINE_BREAK = '\udc0a';

/** Replaces each LF with LINE_BREAK. */
export function withLineBreaks(text: string): string {
  return replaceUnit(text, '\n', LINE_BREAK);
}

/** Replaces each LINE_BREAK with LF. */
export function withLineFeeds(line: string): string {
  return replaceUnit(line, LINE_BREAK, '\n');
}

/**
 * Replaces a UTF-16 code unit, except in a surrogate pair. With `replaceAll`, a value of very many lines
 * would block the node for longer than an election's timeout.
 */
function replaceUnit(text: string, old: string, replacement: string): string {
  if (!text.includes(old)) return text;
  const bytes = Buffer.from(text, 'utf16le');
  const units = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  for (let at = text.indexOf(old); at !== -1; at = text.indexOf(old, at + 1)) {
    const isInPair = (text.codePointAt(at - 1) ?? 0) > 0xffff;
    if (!isInPair) units.setUint16(2 * at, replacement.charCodeAt(0), true);
  }
  return bytes.toString('utf16le');
}
