/** Runs before `npm test`. It installs only what the short tests need. */
require('./checkNode');
var packages = require('./packages');
packages.requirePackages(packages.OF_SHORT_TESTS, { only: true });
