import { COMMANDS, findCommand, parseArguments } from '../../../../src/prompt/commands/CommandTable';

test.each(COMMANDS.filter(({ usage }) => /^\w+ [A-Z]/.test(usage)))(
  '$name without arguments says that one is missing, and shows its own usage',
  (command) => {
    const parse = (): unknown => parseArguments(command, '');
    expect(parse).toThrow(new RegExp(`^(${command.name} needs|a key is missing)`));
    expect(parse).toThrow(`: ${command.usage}`);
    expect(parse).not.toThrow('whole number');
  },
);

test.each([
  ['add_log_if', '1', 'add_log_if needs a key and a value: add_log_if INDEX KEY VALUE…'],
  ['add_log_if', 'color red', 'add_log_if needs the index of the last log'],
  ['add_log_if_key', '1 color', 'add_log_if_key needs a value after the key'],
  ['list', 'x', 'whole number from 1: list FROM [COUNT]'],
  ['list', '1 2 3', 'at most two arguments'],
  ['get_log', String(2 ** 53), 'from 1 to 2^53 - 1'],
])('%s %s is refused with what is wrong', (name, text, words) => {
  expect(() => parseArguments(findCommand(name), text)).toThrow(words);
});
