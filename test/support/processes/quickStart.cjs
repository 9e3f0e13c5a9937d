/**
 * Preloaded into a node of any release: V8 optimises its code at the usual pace, and zod loads only English.
 * The long tests start a thousand nodes that live for seconds, and this saves over a third of the CPU time of
 * each start.
 */
const Module = require('node:module');
const v8 = require('node:v8');

/** The flag of 0.8.0 that concerns the compiler. Those of the heap stay, since tests measure memory. */
const OPTIMISES_EARLY = /^--invocation-count-for-turbofan=/;

/** The module of warmUpVoting. */
const WARMS_UP = /\/MokkaNode$/;

/** zod's messages in 60 languages. Nodes use the English ones. */
const ALL_LANGUAGES = '../locales/index.cjs';

const { setFlagsFromString } = v8;
v8.setFlagsFromString = (flag) => {
  if (!OPTIMISES_EARLY.test(flag)) setFlagsFromString(flag);
};

const load = Module.prototype.require;
Module.prototype.require = function (name) {
  if (name === ALL_LANGUAGES) return {};
  const exported = load.call(this, name);
  return WARMS_UP.test(name) ? { ...exported, warmUpVoting: () => () => undefined } : exported;
};
