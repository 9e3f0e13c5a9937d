import { COMMANDS } from '../../../src/prompt/commands/CommandTable';
import { PROGRAMS } from '../../../src/bin/programs';
import { readPages } from '../../../scripts/transcripts/pages';
import { rows, section, textOf } from '../../support/pages';

/** docs/commands.md has the commands of the code, and every page names scripts and options that exist. */
const PAGE = 'docs/commands.md';

test('every command is in the table as help shows it', () => {
  expect([...rows(PAGE, 'Commands', 'command').keys()]).toEqual(COMMANDS.map(({ usage }) => usage));
});

test('every program is listed', () => {
  const named = section(PAGE, 'Programs').match(/(?<=^- .*`)[\w-]+(?=`)/gm);
  expect(named?.toSorted()).toEqual(PROGRAMS.map(({ name }) => name).sort());
});

const scripts = (JSON.parse(textOf('package.json')) as { scripts: Record<string, string> }).scripts;

/** Where each script's options are read. */
const optionSources: Readonly<Record<string, readonly string[]>> = {
  cli: ['src/cli/shell/shellWords.ts', 'src/cli/shell/Program.ts', 'src/cli/shell/chosenNode.ts'],
  bench: ['scripts/bench/options.ts'],
  backup: ['src/bin/backup.ts', 'src/cli/shell/chosenNode.ts', 'src/cli/shell/Program.ts'],
  restore: ['src/bin/restore.ts', 'src/cli/shell/Program.ts'],
  'gen-keys': ['src/bin/genKeys.ts'],
  simulate: ['scripts/simulate.ts'],
  fuzz: ['scripts/fuzz.ts', 'scripts/trial.ts'],
  torture: ['scripts/torture.ts', 'scripts/trial.ts'],
};

/** Each `npm run NAME`, `npm start`, `npm test` in the text, with the options behind it. */
function npmCommands(text: string): { name: string; options: string[] }[] {
  return [...text.matchAll(/npm (?:run (?:--silent )?([a-z:0-9_-]+)|(start|test)\b)([^\n`#;|]*)/g)].map(
    ([, run, short, rest = '']) => ({
      name: run ?? short ?? '',
      options: [...(/ -- (.*)$/.exec(rest)?.[1] ?? '').matchAll(/--([a-z-]+)/g)].map(
        ([, option = '']) => option,
      ),
    }),
  );
}

test('every npm script that a page names exists, with every option', () => {
  const used = [...readPages().values()].flatMap(npmCommands);
  expect(used.length).toBeGreaterThan(25);
  const unknown = used.flatMap(({ name, options }) => {
    if (scripts[name] === undefined) return [`npm run ${name}`];
    const text = (optionSources[name] ?? []).map(textOf).join('\n');
    const exists = (option: string): boolean =>
      text.includes(`'--${option}'`) ||
      new RegExp(`^ *'?${option}'?: \\{`, 'm').test(text) ||
      text.includes(` ${option}: { type`) ||
      text.includes(`unit: '${option}'`);
    return options.filter((option) => !exists(option)).map((option) => `npm run ${name} -- --${option}`);
  });
  expect(unknown).toEqual([]);
});
