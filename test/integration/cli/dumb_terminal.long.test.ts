import { inTerminal, PromptTerminal } from './PromptTerminal';

inTerminal('the prompt shows no status line with TERM=dumb', async () => {
  const terminal = await PromptTerminal.open(80, 'TERM=dumb');
  try {
    await terminal.showsNotice(/node \d leads, term \d+\n/);
    terminal.type('get_log 1');
    await terminal.shows(/^NOT_FOUND/m);
    expect(terminal.screen).not.toContain('follower');
  } finally {
    terminal.close();
  }
});
