/**
 * Characters that must not reach a line that a person reads:
 *
 * - Controls (C0, DEL, C1) and the ends of lines and paragraphs break the line, or steer the terminal.
 * - Characters that Unicode lets a terminal ignore turn the text's direction (U+061C, U+202A), join
 *   characters, or hide text (zero-width and tag characters, fillers).
 * - The marks of annotations hide text too.
 *
 * The two variation selectors for text and emoji are allowed, since they only choose a character's picture.
 */
const UNSEEN = /(?![\ufe0e\ufe0f])[\p{Cc}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\ufff9-\ufffb]/gu;

/**
 * Returns the text on one line, with nothing hidden: each control or invisible character becomes \xNN, \uNNNN
 * or \u{NNNNN}.
 */
export function escapeControls(text: string): string {
  return text.replace(UNSEEN, (character) => {
    const code = character.codePointAt(0) ?? 0;
    const hex = code.toString(16);
    if (code < 0x100) return `\\x${hex.padStart(2, '0')}`;
    return code < 0x10000 ? `\\u${hex.padStart(4, '0')}` : `\\u{${hex}}`;
  });
}

/** A key or a name in double quotes, for a message. */
export function quoted(text: string): string {
  return escapeControls(JSON.stringify(text));
}

/**
 * Returns lines of JSON with the same values, and nothing hidden: each control or invisible character in a
 * string becomes \uNNNN.
 */
export function escapeControlsInJson(lines: string): string {
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return lines.replace(UNSEEN, (character) =>
    character === '\n' ? character : character.split('').map(escape).join(''),
  );
}
