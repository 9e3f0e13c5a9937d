/** The rules of this project's structure that oxlint lacks. .oxlintrc.json says where each applies. */
import { existsSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { definePlugin, defineRule, type ESTree } from '@oxlint/plugins';
import { faultOfImport, positionOf } from './layers.mts';

/** Prettier wraps code at this width, but no comments. */
const LINE_LENGTH_MAX = 110;

/** Rows of tables, types and directives must stay on one line. */
const UNBREAKABLE = /\* \||@type|oxlint-disable/;

const layers = defineRule({
  create(context) {
    const nameOf = (path: string): string =>
      relative(context.cwd, path).replaceAll(sep, '/').replace(/\.ts$/, '');
    const importer = nameOf(context.filename);
    const check = (node: ESTree.Node): void => {
      const source = 'source' in node ? node.source : null;
      if (source?.type !== 'Literal' || typeof source.value !== 'string' || !source.value.startsWith('.'))
        return;
      const path = join(dirname(context.filename), source.value);
      const isFolder = !existsSync(`${path}.ts`) && existsSync(join(path, 'index.ts'));
      const message = faultOfImport(importer, nameOf(isFolder ? join(path, 'index') : path));
      if (message !== null) context.report({ node: source, message });
    };
    return {
      Program(node) {
        if (importer.startsWith('src/') && positionOf(importer) === undefined)
          context.report({
            node,
            message: 'This file is in no layer: add its folder to scripts/lint/layers.mts.',
          });
      },
      ImportDeclaration: check,
      ImportExpression: check,
      TSImportType: check,
      ExportAllDeclaration: check,
      ExportNamedDeclaration: check,
    };
  },
});

const commentLength = defineRule({
  create: (context) => ({
    Program() {
      const { lines } = context.sourceCode;
      for (const { loc } of context.sourceCode.getAllComments())
        for (let line = loc.start.line; line <= loc.end.line; line++) {
          const text = lines[line - 1] ?? '';
          const followsCode = line === loc.start.line && text.slice(0, loc.start.column).trim() !== '';
          if (text.length > LINE_LENGTH_MAX && !followsCode && !UNBREAKABLE.test(text))
            context.report({
              loc: { line, column: 0 },
              message: `Wrap comments at ${LINE_LENGTH_MAX} columns.`,
            });
        }
    },
  }),
});

/** A rule that reports all syntax which a selector finds. */
function forbid(selector: string, message: string) {
  return defineRule({
    create: (context) => ({ [selector]: (node: ESTree.Node) => context.report({ node, message }) }),
  });
}

export default definePlugin({
  meta: { name: 'structure' },
  rules: {
    layers,
    'comment-length': commentLength,
    // As in `const [a, b] = [x, y]`, where each name is far from its value.
    'no-parallel-declaration': forbid(
      'VariableDeclarator[id.type=ArrayPattern] > ArrayExpression.init:not(:has(> SpreadElement))',
      'Write one declaration for each name.',
    ),
    'no-hash-members': forbid(
      'PrivateIdentifier',
      "Members are `private`; NodeKeys alone hides secrets by '#'.",
    ),
    'no-using': forbid(
      'VariableDeclaration[kind=/using$/]',
      'The client runs in browsers that cannot parse `using`.',
    ),
  },
});
