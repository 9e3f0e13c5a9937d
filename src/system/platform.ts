/** Only files of this folder may ask. Linux and macOS differ in features, which are tried where they are used. */
export const IS_WINDOWS = process.platform === 'win32';
