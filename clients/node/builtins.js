// The modules of Node.js that the library uses. In an ESM bundle, `require` cannot load them. The
// bundler has then included builtins.mjs, which imports the same modules.
"use strict";

try {
  module.exports = {
    childProcess: require("node:child_process"),
    crypto: require("node:crypto"),
    events: require("node:events"),
    fs: require("node:fs"),
    http: require("node:http"),
    https: require("node:https"),
    os: require("node:os"),
    path: require("node:path"),
    perfHooks: require("node:perf_hooks"),
    process: require("node:process"),
    timers: require("node:timers"),
    timersPromises: require("node:timers/promises"),
    url: require("node:url"),
    util: require("node:util"),
  };
} catch {
  module.exports = require("./builtins.mjs");
}
