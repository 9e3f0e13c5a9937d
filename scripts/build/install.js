/** What the tests and the developer's scripts do first: installs the packages that are missing in a clone. */
require('./checkNode');
require('./packages').requirePackages(Object.keys(require('../../package.json').devDependencies));
