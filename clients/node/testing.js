// A throwaway ticketd for the tests of an application.
"use strict";

const { spawn } = process.getBuiltinModule("node:child_process");
const { join } = process.getBuiltinModule("node:path");
const { only } = require("./arguments.js");
const { Cluster, replacements } = require("./cluster.js");
const { TicketdError } = require("./errors.js");

const urls = []; // of the running nodes, which may stop in any order
let original; // the environment before the first of them

async function throwaway(options = {}) {
  const program = only(options, "program").program || process.env.TICKETD || "ticketd";
  const variables = Object.entries(process.env).filter(([name]) => !name.startsWith("TICKETD_"));
  const script = spawn("/bin/sh", [join(__dirname, "throwaway.sh"), program],
    { env: Object.fromEntries(variables), detached: true, stdio: ["pipe", "pipe", "ignore"] });
  const ended = new Promise((resolve) => script.on("exit", resolve).on("error", resolve));
  const end = async () => {
    script.ref();
    script.stdin.destroy();
    await ended;
  };

  // Calls wait for the node from now on. If it does not start, they fail: some test runners go on
  // after a hook has failed, and their tests must not take real numbers.
  let url;
  const starting = urlInLog(script.stdout).then((found) => new Cluster([url = found]));
  replacements.push(starting);
  const cluster = await starting.catch(async (error) => {
    await end();
    throw error;
  });
  script.unref();
  script.stdin.unref();
  if (urls.length === 0) original = { ...process.env };
  urls.push(url);
  updateEnvironment();

  async function stop() {
    if (replacements.includes(starting)) {
      replacements.splice(replacements.indexOf(starting), 1);
      urls.splice(urls.indexOf(url), 1);
      updateEnvironment();
      cluster.close();
    }
    await end();
  }
  return { url, stop };
}

async function urlInLog(stream) {
  let log = "";
  for await (const chunk of stream.setEncoding("utf8")) {
    log += chunk;
    const serving = /serving: http (\S+) /.exec(log);
    if (serving) return `http://${serving[1]}`;
  }
  throw new TicketdError(`ticketd did not start. Is it on the PATH, or in $TICKETD?\n${log}`);
}

function updateEnvironment() {
  for (const name of ["TICKETD_NODES", "TICKETD_THROWAWAY"]) {
    const value = urls.at(-1) ?? original[name];
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
}

module.exports = { throwaway };
