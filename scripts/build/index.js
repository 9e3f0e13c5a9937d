/**
 * `npm run build`, and what npm's scripts do first: installs the packages that are missing in a clone, and compiles src to
 * dist where dist is not up to date. Prints nothing to stdout.
 */
require('./checkNode');
require('./compile');
