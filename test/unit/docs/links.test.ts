import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { readPages } from '../../../scripts/transcripts/pages';
import { section, sources, textOf } from '../../support/pages';
import { REPOSITORY } from '../../support/repository';

const PAGES = readPages();

/** A page's headings, as links name them. */
function anchorsOf(text: string): string[] {
  return [...text.matchAll(/^##+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

test.each([...PAGES.keys()])('every link in %s leads to a file, and to a heading in it', (from) => {
  for (const [, file = '', anchor] of textOf(from).matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]+))?\)/g)) {
    const target = file === '' ? from : join(from, '..', file);
    expect([target, existsSync(join(REPOSITORY, target))]).toEqual([target, true]);
    if (anchor !== undefined) expect(anchorsOf(textOf(target))).toContain(anchor);
  }
});

describe('the README', () => {
  const readme = PAGES.get('README.md') ?? '';

  test('is short: at most 150 lines, and 400 characters a paragraph', () => {
    expect(readme.trimEnd().split('\n').length).toBeLessThanOrEqual(150);
    const paragraphs = readme.replaceAll(/^```[^]*?^```/gm, '').split(/\n(?:\n|(?=[-|]))/);
    expect(paragraphs.filter((paragraph) => paragraph.length > 400)).toEqual([]);
  });

  test('leads to every page', () => {
    for (const path of PAGES.keys()) if (path !== 'README.md') expect(readme).toContain(`](${path})`);
  });
});

test('every page that a comment or a message names exists, with the heading and the number', () => {
  const comments = sources('src').replaceAll(/\n\s*(?:\*|\/\/) /g, ' ');
  const cited = [...comments.matchAll(/\b(docs\/\w+\.md)(?:(?:, |#)([\w-]+)(?: (\d+))?)?/g)];
  expect(cited.length).toBeGreaterThan(20);
  for (const [, page = '', heading, number] of cited) {
    expect(PAGES.keys()).toContain(page);
    if (heading !== undefined) expect(anchorsOf(textOf(page))).toContain(heading.toLowerCase());
    if (number !== undefined) expect(hazardNumbers(heading ?? '')).toContain(number);
  }
});

/** The numbers of the hazards of a package. */
function hazardNumbers(name: string): string[] {
  const [, hazards = ''] = section('docs/consensus.md', 'Hazards').split(`\n### ${name}\n`);
  return [...(hazards.split('\n### ')[0] ?? '').matchAll(/^(\d+)\. /gm)].map(([, number = '']) => number);
}
