/**
 * Guesses why an input is not NDJSON. This only runs after a line was refused, and the guess only goes into
 * the message.
 */

/**
 * The first bytes of a format, in hex. Without a byte-order mark, UTF-16 and UTF-32 show by the NULs of an
 * ASCII character.
 */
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

const FROM_POSTGRES = 'export the rows with  psql -At -c "SELECT …"  instead';
const FROM_POWERSHELL =
  'in PowerShell, replace Export-Csv with  ForEach-Object { $_ | ConvertTo-Json -Compress } | Set-Content -Encoding utf8 FILE';
const COLOURED =
  'has colour codes, as jq -C writes them: write it without colours, for instance with  jq -c -M';
const ROW_TO_LINE = 'convert each row to a line like {"key":"a","value":"b"}';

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
  if (hasColours(first)) return COLOURED;
  if (/^\[\s*([[\]{"]|$)/.test(text))
    return `is a JSON array: write one object on each line, for instance with  jq -c '.[]'  (jq may round long numbers)`;
  if (/\}\s*\r\s*\{/.test(first)) return 'ends its lines with CR alone: save it with LF or CRLF as line ends';
  if (/^\{(.*[,:[{])?\s*\n\s*["{[]/.test(text) && !first.trimEnd().endsWith('},'))
    return 'has JSON that spans several lines: write one object on each line, for instance with  jq -c .  (jq may round long numbers)';
  return tableFormat(text, first);
}

function tableFormat(text: string, first: string): string | null {
  // The optional first line is a CSV header.
  if (/^([^{\n]*\n)?"\{ *""/.test(text))
    return `is JSON quoted as CSV, as psql's \\copy … csv writes it: ${FROM_POSTGRES}`;
  if (/^[^{\n]*\n-{3}[-+]*\r?\n/.test(text))
    return `is a table with a heading: in PostgreSQL, ${FROM_POSTGRES}`;
  // Export-Csv quotes every field. Windows PowerShell 5.1 writes a #TYPE line first.
  if (/^(#TYPE |"[^"]*"([,;\t]"[^"]*")+\r?$)/.test(first))
    return `is CSV: ${ROW_TO_LINE}; ${FROM_POWERSHELL}`;
  if (/^[^{]*[,;\t]/.test(first) && !first.startsWith('['))
    return `seems to be CSV: ${ROW_TO_LINE}; in PostgreSQL, use  psql -At -c "SELECT jsonb_build_object('key', …, 'value', …) FROM …"`;
  return null;
}

/**
 * Why a refused line is not JSON, if a known tool has altered it; otherwise null. Earlier lines may have been
 * good.
 */
export function alteredLine(line: string): string | null {
  if (/(\0[ -~]){3}/.test(line))
    return 'it is UTF-16, as >> in Windows PowerShell appends it: write this line and the later ones again in UTF-8, for instance with  Add-Content -Encoding utf8';
  if (hasColours(line)) return `it ${COLOURED}`;
  if (!isJson(line) && isJson(line.replaceAll('\\\\', '\\')))
    return `its backslashes are doubled, as psql's \\copy does in every line: ${FROM_POSTGRES}`;
  return null;
}

/**
 * Whether a line begins with a colour code. An escape sequence inside a value is another fault, and does not
 * count.
 */
function hasColours(line: string): boolean {
  return line.startsWith('\x1b[');
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
