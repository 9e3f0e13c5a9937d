/** Only the files of this folder check which system this is. */

export const IS_WINDOWS = process.platform === 'win32';

export const IS_MACOS = process.platform === 'darwin';
