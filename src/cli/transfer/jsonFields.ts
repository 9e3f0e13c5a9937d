import { jsonStringEnd } from '../../text/jsonStringEnd';

/** A field of a JSON object, with its value as the text has it. */
export interface JsonField {
  readonly name: string;
  readonly source: string;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

/**
 * The fields of an object in their order, repeated ones too. JSON.parse rounds numbers, keeps only the last
 * of repeated fields, and gives no source of an object.
 *
 * @param text an object that JSON.parse has accepted
 */
export function jsonFields(text: string): JsonField[] {
  const fields: JsonField[] = [];
  for (let start = text.indexOf('"'); start !== -1;) {
    const nameEnd = jsonStringEnd(text, start);
    const valueStart = text.indexOf(':', nameEnd) + 1;
    const end = valueEnd(text, valueStart);
    fields.push({ name: stringOf(text.slice(start, nameEnd)), source: text.slice(valueStart, end).trim() });
    start = text.indexOf('"', end);
  }
  return fields;
}

/** The content of a valid JSON string. */
export function stringOf(source: string): string {
  return source.includes('\\') ? (JSON.parse(source) as string) : source.slice(1, -1);
}

/** The position of the comma or brace that follows the value of a field. */
function valueEnd(text: string, start: number): number {
  let depth = 0;
  for (let at = start; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = jsonStringEnd(text, at) - 1;
    else if (code === OPEN_OBJECT || code === OPEN_LIST) depth++;
    else if (depth === 0 && (code === COMMA || code === CLOSE_OBJECT)) return at;
    else if (code === CLOSE_OBJECT || code === CLOSE_LIST) depth--;
  }
  return text.length;
}
