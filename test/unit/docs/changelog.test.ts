import { textOf } from '../../support/pages';

const RELEASES = [...textOf('CHANGELOG.md').matchAll(/^## (.*)$/gm)].map(([, heading = '']) => {
  const [version = '', date = ''] = heading.split(' - ');
  return { version, date };
});

test.each(RELEASES)('release $version of the changelog has a date, as YYYY-MM-DD', ({ date }) => {
  expect(new Date(date).toJSON()).toBe(`${date}T00:00:00.000Z`);
});

test("the changelog begins with the package's version, and goes back in time", () => {
  expect(JSON.parse(textOf('package.json'))).toMatchObject({ version: RELEASES[0]?.version });
  const dates = RELEASES.map(({ date }) => date);
  expect(dates).toEqual([...dates].sort().reverse());
});
