/** Runs before `npm start` and the other programs. It installs and compiles only what they need. */
require('./checkNode');
var status = require('./compile').build({ isStart: true });
if (status !== 0) process.exit(status);
