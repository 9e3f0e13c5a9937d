import { existsSync } from 'node:fs';
import { unless } from './disturbances';

/** Tests of a subject that needs a file which only Linux has. Without the file they are skipped, with that reason. */
export function withLinuxFile(path: string, subject: string): jest.It {
  return unless(existsSync(path) ? null : `${subject}, since this system has no ${path}`);
}
