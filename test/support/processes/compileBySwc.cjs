/**
 * For `node --require`: runs TypeScript files. ts-node also uses swc, but first loads TypeScript, which takes
 * half a second.
 */
const { transformFileSync } = require('@swc/core');

const OPTIONS = { swcrc: false, jsc: { target: 'esnext' }, module: { type: 'commonjs' } };

require.extensions['.ts'] = (loaded, file) => loaded._compile(transformFileSync(file, OPTIONS).code, file);
