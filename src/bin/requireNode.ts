/** Ends the process with one line if Node.js is too old. This file may only use the syntax of ES2015. */
import { oldNodeAdvice } from '../system/runtime';

const advice = oldNodeAdvice();
if (advice !== null) {
  process.stderr.write(`BAD_CONFIG: ${advice}\n`);
  process.exit(2);
}
