/**
 * The end of `.ci/run`: the slowest files, the stages, skipped tests, each failure, and `N passed, N failed`. A log that is cut keeps these.
 *
 * Usage: report.js --title=TEXT --stages=FILE [--no-skips=RESULTS]... [--passed-before=COUNT]... RESULTS...
 * RESULTS is a file of jest's. The file of stages has a line for each: its exit status, its seconds, and its name.
 */
const { readFileSync } = require('node:fs');
const { relative } = require('node:path');
const { parseArgs } = require('node:util');

const SLOWEST_FILES = 20;
/** Of one failure's message. The whole one is further up in the log. */
const MESSAGE_LENGTH_MAX = 2000;

const { values, positionals: runs } = parseArgs({
  allowPositionals: true,
  options: {
    title: { type: 'string' },
    stages: { type: 'string' },
    'no-skips': { type: 'string', multiple: true, default: [] },
    'passed-before': { type: 'string', multiple: true, default: [] },
  },
});

const failures = [];
const files = [];
const filesWithSkips = new Set();
let passed = values['passed-before'].reduce((sum, count) => sum + Number(count), 0);

function readResults(run) {
  try {
    return JSON.parse(readFileSync(run, 'utf8')).testResults;
  } catch (error) {
    failures.push(`${run} has no results: ${error.message}`);
    return [];
  }
}

for (const run of runs)
  for (const { name, status, message, startTime, endTime, assertionResults } of readResults(run)) {
    const file = `${relative('.', name).replace(/^.*\/checkout\//, '')} (${run})`;
    files.push({ file, seconds: (endTime - startTime) / 1000 });
    for (const test of assertionResults)
      if (test.status === 'passed') passed++;
      else if (test.status === 'failed')
        failures.push(`${file} ${test.fullName}\n${test.failureMessages.join('\n')}`);
      else if (values['no-skips'].includes(run)) failures.push(`${file} ${test.fullName}\nwas skipped`);
      else filesWithSkips.add(file);
    // It could not be loaded, or its worker ended.
    if (status === 'failed' && !assertionResults.some((test) => test.status === 'failed'))
      failures.push(`${file}\n${message}`);
  }

const stages = [...readFileSync(values.stages, 'utf8').matchAll(/^(\d+) (\d+) (.*)$/gm)].map(
  ([, status, seconds, name]) => ({ status, seconds: Number(seconds), name }),
);
const failedStages = stages.filter(({ status }) => status !== '0');

function printTime(seconds, what) {
  console.log(`${seconds.toFixed().padStart(5)} s  ${what}`);
}

console.log('== the slowest files');
files.sort((one, other) => other.seconds - one.seconds);
for (const { seconds, file } of files.slice(0, SLOWEST_FILES)) printTime(seconds, file);
console.log(`== the stages of ${values.title}`);
for (const { seconds, name } of stages) printTime(seconds, name);
for (const file of filesWithSkips) console.log(`SKIPPED tests in ${file}`);
for (const failure of failures) console.log(`FAILED ${failure.slice(0, MESSAGE_LENGTH_MAX)}`);
for (const { name, status } of failedStages) console.log(`FAILED with status ${status}: ${name}`);

// A stage that failed counts only without a failed test, which is its usual cause. A run without tests has failed too.
const failed = failures.length || failedStages.length || Number(passed === 0);
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
