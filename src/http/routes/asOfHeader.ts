import type { HttpAnswer } from '../answers/problemAnswer';

/** The description of the header Mokka-As-Of for the OpenAPI document. */
export const AS_OF_HEADER = {
  'Mokka-As-Of':
    'the key was read as of the log with this index, also with NOT_FOUND and TRIMMED; give it as ifNoLogAfter in a transaction',
};

/** Adds the header Mokka-As-Of: the index as of which a key was read. */
export function asOf(index: number, { status, headers, body }: HttpAnswer): HttpAnswer {
  return { status, headers: Object.assign({ 'mokka-as-of': String(index) }, headers), body };
}
