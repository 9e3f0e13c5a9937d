/** Ends a start with too old a Node.js, in one line. In JavaScript that every Node.js reads. */
'use strict';
var NEEDED_MAJOR = Number(/\d+/.exec(require('../../package.json').engines.node)[0]);
var version = process.versions.node;

if (Number(version.split('.')[0]) < NEEDED_MAJOR) {
  var needed = NEEDED_MAJOR + ' or newer is needed: install that';
  console.error('BAD_CONFIG: this is Node.js ' + version + ', and ' + needed);
  process.exit(2);
}
