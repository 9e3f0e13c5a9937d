import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { REPOSITORY } from '../repository';

interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly labels: { readonly severity: string };
  readonly annotations: { readonly summary: string };
}

const FILE = join(REPOSITORY, 'scripts', 'deploy', 'alerts.yaml');

const { groups } = parse(readFileSync(FILE, 'utf8')) as { groups: readonly { rules: readonly Rule[] }[] };

/** The shipped alerts. */
export const RULES = groups.flatMap(({ rules }) => rules);
