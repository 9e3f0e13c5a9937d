/**
 * Records how long each slow and long file took in the last run, so that the shares take about the same time.
 * The other files keep their seconds, and removed files are dropped.
 */
const { existsSync, readdirSync, readFileSync, writeFileSync } = require('node:fs');
const { join, relative } = require('node:path');

process.chdir(join(__dirname, '..'));
const RECORD = 'test/support/jest/seconds.json';
const read = (file) => JSON.parse(readFileSync(file, 'utf8'));

const seconds = read(RECORD);
for (const results of readdirSync('.').filter((name) => /^test-results.*\.json$/.test(name)))
  for (const { name, status, startTime, endTime } of read(results).testResults)
    if (status !== 'failed' && /\.(slow|long)\.test\.ts$/.test(name))
      seconds[relative('.', name)] = Math.ceil((endTime - startTime) / 1000);

const names = Object.keys(seconds).filter(existsSync).sort();
writeFileSync(RECORD, `${JSON.stringify(seconds, names, 2)}\n`);
