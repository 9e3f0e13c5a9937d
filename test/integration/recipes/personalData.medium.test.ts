import * as crypto from 'node:crypto';
import { section, blocksOf } from '../../support/pages';
import { runBlock } from './examples';

interface Recipe {
  readonly encrypt: (secret: Buffer, text: string) => string;
  readonly decrypt: (secret: Buffer | undefined, encrypted: string) => string | null;
}

test.each(['Zoë, 1 High Street', ''])('only its person’s secret opens the text "%s"', async (text) => {
  const [code] = blocksOf(section('docs/recipes.md', 'Personal data'), 'js');
  const { encrypt, decrypt } = (await runBlock(`${code}; return { encrypt, decrypt }`, crypto)) as Recipe;
  const secret = crypto.randomBytes(32);
  const encrypted = encrypt(secret, text);

  expect(decrypt(secret, encrypted)).toBe(text);
  expect(decrypt(undefined, encrypted)).toBeNull();
  expect(() => decrypt(crypto.randomBytes(32), encrypted)).toThrow('unable to authenticate');
  expect(Buffer.from(encrypted, 'base64').includes('High Street')).toBe(false);
  expect(encrypt(secret, text)).not.toBe(encrypted);
});
