#!/usr/bin/env node
/** The command that npm links. It is not in dist, because npm links no missing file, and npm 12 builds nothing first. */
var program = require('path').join(__dirname, '../../dist/bin/mokkaCluster.js');

if (!require('fs').existsSync(program)) require('./start');
require(program);
