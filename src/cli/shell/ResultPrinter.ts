import { SHORTENED, type Style } from '../../prompt/render/render';
import type { Shell } from './Program';

/**
 * Prints the results of one command for people. After the first result that shortens a key or value, it says
 * so on stderr.
 */
export class ResultPrinter {
  private isShortened = false;
  private readonly style: Style;

  constructor(
    private readonly shell: Pick<Shell, 'out' | 'err' | 'style'>,
    private readonly commandName: string,
  ) {
    this.style = { ...shell.style, onShortened: () => (this.isShortened = true) };
  }

  print(render: (style: Style) => string): void {
    const wasShortened = this.isShortened;
    this.shell.out(render(this.style));
    if (wasShortened || !this.isShortened) return;
    const raw = this.commandName === 'kv get' ? ', and --raw prints exactly the value' : '';
    this.shell.err(`note: ${SHORTENED}: --json prints them whole${raw}`);
  }
}
