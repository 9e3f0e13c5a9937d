import { otherFormat } from '../../../../src/cli/transfer/otherFormats';

test.each([
  [' key | value\n-----+------\n a   | b\n', 'is a table'],
  [' key\r\n-----\r\n a\r\n', 'is a table'],
])('the input %j %s', (text, words) => {
  expect(otherFormat(Buffer.from(text))).toContain(words);
});
