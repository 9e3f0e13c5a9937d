import ts from 'typescript';

/** The text before the type in a line of the library: of a constructor, a union's case, or a member. */
const HEAD = /^library \S+ (?:new \w+|(?:inner )?\w+ \| |[^:]+: )/;

/** The lines that result if one list of parameters in a line of the library changes in one way. */
export function parameterMutants(line: string): string[] {
  const [head] = HEAD.exec(line) ?? [];
  if (head === undefined) return [];
  // The padding keeps the line's positions.
  const start = (head.includes(' new ') ? 'function f' : 'type T =').padEnd(head.length);
  const mutants: string[] = [];
  const visit = (node: ts.Node): void => {
    if (ts.isFunctionLike(node) && !ts.isIndexSignatureDeclaration(node)) {
      const { pos, end } = node.parameters;
      for (const list of changedLists(node.parameters))
        mutants.push(line.slice(0, pos) + list.join(', ') + line.slice(end));
    }
    node.forEachChild(visit);
  };
  visit(ts.createSourceFile('line.ts', start + line.slice(head.length), ts.ScriptTarget.Latest, true));
  return mutants;
}

function changedLists(parameters: readonly ts.ParameterDeclaration[]): string[][] {
  const texts = parameters.map((parameter) => parameter.getText());
  return [
    [...texts, 'added?: Other'],
    ...parameters.flatMap(({ questionToken, type }, at) => {
      const isOptional = questionToken !== undefined;
      return [
        texts.toSpliced(at, 1),
        texts.with(at, `replaced${isOptional ? '?' : ''}: Other`),
        texts.with(at, `widened${isOptional ? '?' : ''}: (${type?.getText()}) | Other`),
        texts.with(at, `toggled${isOptional ? '' : '?'}: ${type?.getText()}`),
      ];
    }),
  ];
}
