import { SHORTENED, type Style } from '../../prompt/render/render';
import type { Shell } from './Program';

/**
 * Returns a function that prints the results of one command for people. After the first result that shortens
 * a key or value, it says so on stderr.
 */
export function resultPrinter(shell: Shell, commandName: string): (render: (style: Style) => string) => void {
  let isShortened = false;
  const style = { ...shell.style, onShortened: () => (isShortened = true) };
  const raw = commandName === 'kv get' ? ', and --raw prints exactly the value' : '';
  return (render) => {
    const wasShortened = isShortened;
    shell.out(render(style));
    if (isShortened !== wasShortened) shell.err(`note: ${SHORTENED}: --json prints them whole${raw}`);
  };
}
