/** The start of a text, as a copy. A slice alone would keep the whole text in memory. */
export function shortened(text: string, lengthMax: number): string {
  return text.length <= lengthMax ? text : text.slice(0, lengthMax).split('').join('');
}
