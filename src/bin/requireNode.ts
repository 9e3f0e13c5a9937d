/** Ends the process with one line if Node.js is too old. This file may only use the syntax of ES2015. */

/** The oldest supported major version, as in `engines` of package.json. */
const NEEDED_MAJOR = 26;

const { node } = process.versions;
if (Number(node.split('.')[0]) < NEEDED_MAJOR) {
  process.stderr.write(
    `BAD_CONFIG: this is Node.js ${node}, and ${NEEDED_MAJOR} or newer is needed: install that\n`,
  );
  process.exit(2);
}
