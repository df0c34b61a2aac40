// The register keeps what it gets forever, so nothing is converted or ignored silently.
"use strict";

const { inspect, types } = require("node:util");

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

module.exports = { only, required, strings };
