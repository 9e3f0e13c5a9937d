/**
 * Ends a start in a clone without the Node.js or the packages that it needs, in one line. In JavaScript that every
 * Node.js reads: whoever has an old one must get this far. Run as a program, it is for a script that runs from source.
 */
'use strict';
var fs = require('fs');
var path = require('path');
var manifest = require('../../package.json');

var ROOT = path.resolve(__dirname, '..', '..');
var NEEDED_MAJOR = Number(/\d+/.exec(manifest.engines.node)[0]);

/** Scripts that run from source need these. The others need typescript alone, when something has changed in src. */
var COMPILERS = ['typescript', 'ts-node', '@swc/core'];

function whyNot() {
  if (Number(process.versions.node.split('.')[0]) < NEEDED_MAJOR)
    return (
      'this is Node.js ' +
      process.versions.node +
      ', and ' +
      NEEDED_MAJOR +
      ' or newer is needed: install that, and run  npm ci  with it'
    );
  // npm installs nothing that would compile the package there, and has no other place for it.
  if (process.env.npm_lifecycle_event === 'prepare' && process.env.npm_config_global === 'true')
    return (
      'npm cannot install this from git with --global: run  npm ci && npm pack  in a clone, ' +
      'then  npm install --global  with the file that it makes'
    );
  var missing = Object.keys(manifest.dependencies).filter(isMissing);
  var compilers = COMPILERS.filter(isMissing);
  var runsFromSource = require.main === module;
  if (missing.length === 0 && (compilers.length === 0 || !runsFromSource)) return null;
  return 'packages are not installed (' + missing.concat(compilers).join(', ') + '): run  npm ci  in ' + ROOT;
}

function isMissing(name) {
  return !module.paths.some(function (folder) {
    return fs.existsSync(path.join(folder, name));
  });
}

var reason = whyNot();
if (reason !== null) {
  console.error('BAD_CONFIG: ' + reason);
  process.exit(2);
}
