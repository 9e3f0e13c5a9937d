import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Answer } from '../support/cluster/NodeProcess';

/** One line that a program sent to a node, and what it was answered. */
export interface RecordedLine {
  readonly line: string;
  readonly answer: Answer;
}

/** The fields of a release's recorded answers to lines, with their types. */
export function answerLines(samples: string): string[] {
  const recorded = JSON.parse(readFileSync(join(samples, 'lines.json'), 'utf8')) as readonly RecordedLine[];
  return recorded.flatMap(({ answer }) =>
    fieldLines(`json ${answer.ok ? answer.command : 'a refusal'}: answer`, answer),
  );
}

function fieldLines(path: string, value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => fieldLines(`${path}[]`, item));
  if (value === null || typeof value !== 'object')
    return [`${path} ${value === null ? 'null' : typeof value}`];
  return Object.entries(value).flatMap(([name, field]) => fieldLines(`${path}.${name}`, field));
}
