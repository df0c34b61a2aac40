// Reads the printed numbers of a series.
"use strict";

// If the period and the number touch, the number has only its width, and the period gets the rest.
const PARTS = { period: ".+", year: "\\d{4}", yy: "\\d\\d", month: "\\d\\d", day: "\\d\\d" };

/** Returns true if the texts are equal, or differ only in one number that has grown. */
function continues(text, earlier) {
  const [ours, theirs] = [text, earlier].map((each) => each.split(/(\d+)/));
  const changes = [...ours.keys()].filter((index) => ours[index] !== theirs[index]);
  return ours.length === theirs.length && changes.length <= 1 &&
    changes.every((index) => index % 2 === 1 && BigInt(ours[index]) > BigInt(theirs[index]));
}

/** Returns true for a number of the old system: it has another format, is below `start`, or is
 * older than the first period. `series` is the reply to GET /series/NAME. */
function predates(text, series) {
  const names = [];
  const pattern = series.format.replace(/\{(\w+)(?::(\d+))?}|\W/g, (piece, name, width = 1) => {
    if (!name) return `\\${piece}`;
    names.push(name);
    return `(${PARTS[name] ?? `\\d{${width},}?`})`;
  });
  const match = text.match(`^${pattern}$`);
  if (!match) return true;
  const { number, yy, year = `20${yy}`, month, day, period = `${year}-${month}-${day}` } =
    Object.fromEntries(names.map((name, index) => [name, match[index + 1]]));
  return BigInt(number) < BigInt(series.start) || period < (series.periods[0]?.period ?? "");
}

module.exports = { continues, predates };
