import { readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { ModuleKind, ScriptTarget, transpileModule } from 'typescript';
import { REPOSITORY } from '../../../support/repository';

/**
 * Loads a script of the page without a browser.
 *
 * @param globals the browser's names that it uses
 * @param scripts exports by file name, in the place of those files. Each loaded file is added.
 */
export function loadScript(
  name: string,
  globals: Record<string, unknown> = {},
  scripts: Record<string, object> = {},
): unknown {
  if (name in scripts) return scripts[name];
  const source = readFileSync(join(REPOSITORY, 'src', 'http', 'page', name), 'utf8');
  const compilerOptions = { module: ModuleKind.CommonJS, target: ScriptTarget.ES2022 };
  const { outputText } = transpileModule(source, { compilerOptions });
  const parameters = ['exports', 'require', ...Object.keys(globals)].join();
  const run = runInThisContext(`(${parameters}) => {${outputText}}`) as (...given: unknown[]) => void;
  run(
    (scripts[name] = {}),
    (path: string) => loadScript(basename(path), globals, scripts),
    ...Object.values(globals),
  );
  return scripts[name];
}
