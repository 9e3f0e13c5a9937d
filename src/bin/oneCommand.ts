/**
 * `mokka-cluster COMMAND…`: runs one command on a node, through the socket in its data directory or over
 * HTTP.
 */
import { COMMANDS, isCommand, shownCommands, unknownCommand } from '../prompt/commands/CommandTable';
import { isPairCommand, KV, PAIR_OPTIONS } from '../prompt/commands/pairWords';
import { whyNpmTookOptions } from '../cli/shell/npmOptions';
import { runOneShot } from '../cli/shell/oneShot';
import { parseOptions } from '../cli/shell/parseOptions';
import { withPrefixAdvice } from '../cli/shell/prefixAdvice';
import type { Program, Shell } from '../cli/shell/Program';
import { shellHelp } from '../cli/shell/shellHelp';
import { COMMAND_OPTIONS, oneShotOf, type Call } from '../cli/shell/shellWords';
import { RequestError } from '../shared/requestErrors';
import { PROGRAMS } from './programs';

export function commandProgram({ name, leading, args }: Call, shell: Shell): Program<typeof COMMAND_OPTIONS> {
  const named = name === undefined ? [] : [name];
  return {
    get help() {
      return shellHelp(named, { style: shell.style, programs: PROGRAMS });
    },
    options: COMMAND_OPTIONS,
    takesWords: true,
    npmMayTake: [
      // For earlier releases: npm's own --force was harmless. It never forces a trim.
      'force',
      ...(name === 'trim' ? [] : ['yes']),
      ...(isPairCommand(name) ? [] : Object.keys(PAIR_OPTIONS).filter((option) => option !== 'identity')),
    ],
    check: () => {
      // The word after an unknown option may be its value, and not a mistyped command.
      parseOptions(leading, COMMAND_OPTIONS);
      const names = [...shownCommands(COMMANDS), ...PROGRAMS].map((each) => each.name);
      const isHelpOfKv = name === KV && parseOptions(args, COMMAND_OPTIONS).wantsHelp;
      if (name !== undefined && !isCommand(name) && !isHelpOfKv) throw unknownCommand(name, names);
    },
    run: (values, words) =>
      runOneShot(oneShotOf(values, [...named, ...words]), shell, PROGRAMS).catch((thrown: unknown) => {
        if (name === 'trim' && thrown instanceof RequestError && thrown.code === 'CHANGE_REFUSED') {
          const why = whyNpmTookOptions('cli', ['force'], shell.env, [name, ...words, '--yes']);
          if (why !== null) throw new RequestError(thrown.code, `${thrown.message}; ${why}`);
        }
        const namesKeys =
          (values.key ?? values.prefix) !== undefined || (isPairCommand(name) && words.length > 0);
        throw namesKeys ? thrown : withPrefixAdvice(thrown, name ?? '');
      }),
  };
}
