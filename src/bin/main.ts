/** Runs the program, or the command for a running node, that follows `mokka-cluster`. */
import { ignoredUrlNote, whyNoUrl } from './localPrograms';
import { PROGRAMS, type Program } from './programs';
import { RequestError } from '../errors';
import { packageVersion } from '../system/packageVersion';
import { watchOutput } from '../cli/process/watchOutput';

const [name, ...args] = process.argv.slice(2);
const program = PROGRAMS.find((each) => each.name === name);

const runProgram = async (chosen: Program): Promise<void> => {
  const refusal = whyNoUrl(chosen.name, args, process.env);
  if (refusal !== null) {
    const { failedScript, printResult } = await import('../cli/shell/fileScript');
    printResult(
      failedScript(chosen.name, args.includes('--json'), new RequestError('BAD_ARGUMENT', refusal)),
    );
    return;
  }
  const note = ignoredUrlNote(chosen.name, args, process.env);
  if (note !== null) console.error(note);
  await chosen.run(args);
};

const main = async (): Promise<void> => {
  if (program?.serves !== true) watchOutput();
  if (name === '--version') console.log(packageVersion());
  else if (program !== undefined) await runProgram(program);
  else await (await import('./oneCommand')).run(process.argv.slice(2));
};

void main();
