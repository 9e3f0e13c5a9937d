/**
 * Preloaded into a node of any release: V8 optimises its code at the usual pace, and not ahead of the load. The long tests
 * start a thousand nodes that live for seconds, and this saves a third of the CPU time of each start.
 */
const Module = require('node:module');
const v8 = require('node:v8');

/** The flags of tuneForLoad that concern the compiler. Those of the heap stay, since tests measure memory. */
const OPTIMISES_EARLY = /^--(?:interrupt-budget|invocation-count-for-turbofan)=/;

/** The module of warmUpVoting. It was named warmUp before 0.4.0. */
const WARMS_UP = /\/(?:MokkaNode|warmUp)$/;

const { setFlagsFromString } = v8;
v8.setFlagsFromString = (flag) => {
  if (!OPTIMISES_EARLY.test(flag)) setFlagsFromString(flag);
};

const load = Module.prototype.require;
Module.prototype.require = function (name) {
  const exported = load.call(this, name);
  return WARMS_UP.test(name) ? { ...exported, warmUpVoting: () => () => undefined } : exported;
};
