/** `mokka-cluster COMMAND…`: runs one command on a node. */
import { COMMANDS, isCommand, unknownCommand } from '../prompt/commands/CommandTable';
import { isPairCommand, KV } from '../prompt/commands/pairWords';
import { runOneShot } from '../cli/shell/oneShot';
import { parseOptions } from '../cli/shell/parseOptions';
import { withPrefixAdvice } from '../cli/shell/prefixOption';
import type { Program, Shell } from '../cli/shell/Program';
import { shellHelp } from '../cli/shell/shellHelp';
import { COMMAND_OPTIONS, oneShotOf, type Call } from '../cli/shell/shellWords';
import { PROGRAMS } from './programs';
import { checkBareKey, checkValueArguments } from '../prompt/commands/storedWords';

export function commandProgram(
  { name, leading, args, unescaped = [] }: Call,
  shell: Shell,
): Program<typeof COMMAND_OPTIONS> {
  const named = name === undefined ? [] : [name];
  return {
    get help() {
      return shellHelp(name, shell.style, PROGRAMS);
    },
    options: COMMAND_OPTIONS,
    takesWords: true,
    check: () => {
      // The word after an unknown option may be its value, and not a mistyped command.
      parseOptions(leading, COMMAND_OPTIONS);
      const names = [...COMMANDS, ...PROGRAMS].map((each) => each.name);
      const isHelpOfKv = name === KV && parseOptions(args, COMMAND_OPTIONS).wantsHelp;
      if (name !== undefined && !isCommand(name) && !isHelpOfKv) throw unknownCommand(name, names);
      checkBareKey(unescaped[0] ?? '');
      checkValueArguments(unescaped.slice(1));
    },
    run: (values, words) =>
      runOneShot(oneShotOf(values, [...named, ...words]), shell, PROGRAMS).catch((thrown: unknown) => {
        const namesKeys =
          (values.key ?? values.prefix) !== undefined || (isPairCommand(name) && words.length > 0);
        throw namesKeys ? thrown : withPrefixAdvice(thrown, name ?? '');
      }),
  };
}
