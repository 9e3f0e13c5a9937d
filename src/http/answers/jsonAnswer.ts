import { NOT_STORED } from './caching';
import { JSON_TYPE } from './mediaTypes';
import type { HttpAnswer } from './problemAnswer';

/** An answer of JSON that may differ the next time. `headers`: additional ones. */
export function jsonAnswer(
  status: number,
  content: unknown,
  headers: Readonly<Record<string, string>> = {},
): HttpAnswer {
  return {
    status,
    headers: Object.assign({ 'content-type': JSON_TYPE }, NOT_STORED, headers),
    body: JSON.stringify(content),
  };
}
