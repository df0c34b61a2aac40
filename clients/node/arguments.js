// The register keeps what it gets forever, so nothing is converted or ignored silently.
"use strict";

const { clearTimeout, setTimeout } = process.getBuiltinModule("node:timers");
const { inspect, types } = process.getBuiltinModule("node:util");

// How programs print a value that was never set, including the nil UUID.
const UNSET = /^([0-]{24,}|None|null|NULL|undefined|<nil>|\[object \w+])$/;
const SLOW_HIGHEST_MS = 5000;

/** Returns the options, if they are an object that has no other names than these. */
function only(options, ...names) {
  if (Object.prototype.toString.call(options) !== "[object Object]") {
    throw new TypeError(`expected an object: { ${names.join(", ")} }`);
  }
  const unknown = Object.keys(options).find((name) => !names.includes(name));
  if (unknown) throw new TypeError(`${unknown} is not one of: ${names.join(", ")}`);
  return options;
}

/** Otherwise all documents whose reference is undefined would share one number. */
function required(name, value) {
  if (typeof value === "string" && value) return value;
  throw new TypeError(`${name} must be a string that is not empty, but is ${inspect(value)}`);
}

function refuseUnset({ reference, period }) {
  for (const [name, text] of [["reference", reference], ["period", period]]) {
    if (text && UNSET.test(text)) {
      throw new TypeError(`the ${name} '${text}' comes from a variable that was never set`);
    }
  }
}

/** Returns the values as strings, without those that are null or undefined. */
function strings(values) {
  const given = Object.entries(values).filter(([, value]) => value != null);
  return Object.fromEntries(given.map(([name, value]) => [name, stringOf(name, value)]));
}

function stringOf(name, value) {
  if (["string", "bigint"].includes(typeof value) || Number.isSafeInteger(value)) return `${value}`;
  if (types.isDate(value)) {
    throw new TypeError(`${name} is a Date, whose day depends on the time zone. ` +
      'Pass a string, such as "2026-03-31". In PostgreSQL, select date::text');
  }
  throw new TypeError(`${name} must be a string or an exact integer, but is ${inspect(value)}`);
}

/** Returns a bigint. Refuses a number above 2^53, which may have been rounded. */
function integer(name, value, least, most) {
  const text = stringOf(name, value);
  if (/^\d+$/.test(text) && least <= BigInt(text) && BigInt(text) <= most) return BigInt(text);
  throw new RangeError(
    `${name} must be an integer from ${least} to ${most}, but is ${inspect(value)}`);
}

function milliseconds(name, seconds, least, most) {
  const isValid = typeof seconds === "number" && least <= seconds && seconds <= most;
  if (isValid) return Math.ceil(seconds * 1000);
  throw new RangeError(`${name} must be from ${least} to ${most}, but is ${inspect(seconds)}`);
}

/** Returns the value of the option `highest`. A function without `return` must not mean none. */
async function highestOf(option, name) {
  const highest = await (typeof option === "function" ? warnIfSlow(option(), name) : option);
  if (option !== undefined && highest === undefined) {
    throw new TypeError("highest gave undefined. Return your newest number, or null for none");
  }
  return highest;
}

function warnIfSlow(answer, name) {
  const warn = () => console.warn(`ticketd: the function for highest of '${name}' has not ` +
    `answered for ${SLOW_HIGHEST_MS / 1000} s. If it needs a connection from a pool that the ` +
    "callers have used up, pass highest as a value instead");
  const timer = setTimeout(warn, SLOW_HIGHEST_MS).unref();
  return Promise.resolve(answer).finally(() => clearTimeout(timer));
}

module.exports = { UNSET, highestOf, integer, milliseconds, only, refuseUnset, required, strings };
