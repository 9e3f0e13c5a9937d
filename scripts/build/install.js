/** Installs the packages that are missing in a clone. The tests and the developer's scripts run this first. */
require('./checkNode');
require('./packages').requirePackages(Object.keys(require('../../package.json').devDependencies));
