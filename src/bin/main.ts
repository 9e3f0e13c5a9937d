/** Runs the program, or the command for a running node, that follows `mokka-cluster`. */
import { PROGRAMS } from './programs';
import { packageVersion } from '../system/packageVersion';
import { watchOutput } from '../cli/process/watchOutput';

const [name, ...args] = process.argv.slice(2);
const program = PROGRAMS.find((each) => each.name === name);

const main = async (): Promise<void> => {
  if (program?.serves !== true) watchOutput();
  if (name === '--version') console.log(packageVersion());
  else if (program !== undefined) await program.run(args);
  else await (await import('./oneCommand')).run(process.argv.slice(2));
};

void main();
