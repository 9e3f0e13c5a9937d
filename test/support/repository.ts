import { resolve } from 'node:path';

/** The folder of this repository's package.json. */
export const REPOSITORY = resolve(__dirname, '..', '..');
