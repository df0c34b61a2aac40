// Takes a number: node take.mjs SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]
// The reference is a random UUID that you have stored with the document. HIGHEST is the newest
// number that you have stored, so that a series that has fallen behind does not repeat it.

let client;

async function loadLibrary() {
  for (const location of ["ticketd", "../clients/node/index.js"]) {
    try {
      return await import(location);
    } catch (error) {
      if (error.code !== "ERR_MODULE_NOT_FOUND") throw error;
    }
  }
  throw new Error("take.mjs needs the library ticketd. Install it from ticketd's repository: " +
    'npm install "./$(npm pack --silent REPOSITORY/clients/node)"');
}

/** Returns the number of the reference, or throws one of the library's errors. */
export async function take(series, reference, date, highest, fingerprint) {
  client ??= loadLibrary().then(({ Client }) => new Client());
  const given = Object.entries({ date, highest, fingerprint }).filter(([, value]) => value);
  const document = await (await client).series(series).take(reference, Object.fromEntries(given));
  return document.text;
}

if (import.meta.main) {
  take(...process.argv.slice(2)).then(console.log, (error) => {
    console.error(error.message);
    process.exitCode = 1;
  });
}
