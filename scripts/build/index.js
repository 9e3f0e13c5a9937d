/** `npm run build`: installs the missing packages, checks types, and compiles src to dist. Prints nothing to stdout. */
require('./checkNode');
process.exitCode = require('./compile').build();
