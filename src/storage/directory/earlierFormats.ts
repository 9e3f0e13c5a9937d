import { StartError } from '../../shared/errors';

/** The formats that a start converts. Release 0.1.0 wrote 3. No release wrote any other format before 6. */
const CONVERTED_FORMATS = [3, 4];

/** DATA_FOREIGN for a marker of an earlier format. */
export function earlierFormat(path: string, format: number): StartError {
  const reason = CONVERTED_FORMATS.includes(format)
    ? 'which is from before release 0.2.0: start its node once with this version, which converts it, then try again'
    : 'which no release wrote: back it up with the build that wrote it, and restore that backup with this version';
  return new StartError('DATA_FOREIGN', `${path} has format ${format}, ${reason}`);
}
