import { readPages } from '../../../scripts/transcripts/pages';

/** A longer text is hard to read in a table, and belongs in a paragraph. */
const CELL_WORDS_MAX = 24;

test.each([...readPages()])(`no table cell in %s has more than ${CELL_WORDS_MAX} words`, (_, text) => {
  const cells = (text.match(/^\|.*/gm) ?? []).flatMap((row) => row.split('|').map((cell) => cell.trim()));
  expect(cells.filter((cell) => cell.split(/\s+/).length > CELL_WORDS_MAX)).toEqual([]);
});
