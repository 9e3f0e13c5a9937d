/** Finds out why an input is not NDJSON. It is only asked after a line was refused, and its guess only goes into the message. */

/** The first bytes of a format, in hex. Without a byte-order mark, UTF-16 and UTF-32 show by the NULs of an ASCII character. */
const ENCODINGS: readonly (readonly [RegExp, string])[] = [
  [/^1f8b/, 'is compressed by gzip: unpack it first, with gunzip'],
  [/^(28b52ffd|fd377a58|425a68|504b0304)/, 'is compressed (zstd, xz, bzip2 or zip): unpack it first'],
  [/^(fffe0000|0000feff)/, inEncoding('UTF-32')],
  [/^(fffe|feff)/, inEncoding('UTF-16')],
  [/^((?!00)..000000){2}/, inEncoding('UTF-32LE')],
  [/^(000000(?!00)..){2}/, inEncoding('UTF-32BE')],
  [/^((?!00)..00){2}/, inEncoding('UTF-16LE')],
  [/^(00(?!00)..){2}/, inEncoding('UTF-16BE')],
];

const MARK_BYTES = 8;

function inEncoding(name: string): string {
  return `is text in ${name}: save it as UTF-8, for instance with  iconv -f ${name} -t UTF-8`;
}

/**
 * Continues the sentence "the input …"; null if the input seems to be NDJSON with a bad line.
 *
 * @param head the first bytes of an input whose first line that is not blank was refused
 */
export function otherFormat(head: Buffer): string | null {
  const mark = head.toString('hex', 0, MARK_BYTES);
  const encoding = ENCODINGS.find(([pattern]) => pattern.test(mark));
  if (encoding !== undefined) return encoding[1];
  const text = head.toString().trimStart();
  const [first = ''] = text.split('\n', 1);
  if (!first.startsWith('{') && text.includes('\0'))
    return 'is not text: import reads NDJSON, and  mokka-cluster restore  reads a backup';
  if (/^\[\s*([[\]{"]|$)/.test(text))
    return `is a JSON array: write one object on each line, for instance with  jq -c '.[]'  (jq may round long numbers)`;
  if (/\}\s*\r\s*\{/.test(first)) return 'ends its lines with CR alone: save it with LF or CRLF as line ends';
  if (/^\{(.*[,:[{])?\s*\n\s*["{[]/.test(text) && !first.trimEnd().endsWith('},'))
    return 'has JSON that spans several lines: write one object on each line, for instance with  jq -c .  (jq may round long numbers)';
  if (/^[^{]*[,;\t]/.test(first) && !first.startsWith('['))
    return 'seems to be CSV: convert each row to a line like {"key":"a","value":"b"}';
  return null;
}
