// Takes a number of a series: node take.mjs SERIES REFERENCE [PERIOD]
const nodes = (process.env.NODES ?? "http://127.0.0.1:8000").split(",");
const retrySeconds = Number(process.env.RETRY_SECONDS ?? 15);

// Asks one node after the other until one decides. After an error, it is safe to call this again.
async function take(series, reference, period) {
  if (!reference) throw new Error("the reference is missing"); // or "undefined" would get a number
  const path = `/series/${encodeURIComponent(series)}/refs/${encodeURIComponent(reference)}`;
  const query = period ? `?period=${encodeURIComponent(period)}` : "";
  const request = { method: "PUT", headers: { Accept: "application/json" } };
  const deadline = performance.now() + retrySeconds * 1000;
  for (let attempt = 0; ; attempt++) {
    const node = nodes[attempt % nodes.length];
    let failure, refused;
    try {
      const signal = AbortSignal.timeout(3000);
      const response = await fetch(node + path + query, { ...request, signal });
      if (response.ok) return (await response.json()).text;
      refused = ![502, 503, 504].includes(response.status);
      failure = `${response.status} ${await response.text()}`;
    } catch (error) {
      failure = error.cause ?? error;
    }
    if (refused || performance.now() > deadline) throw new Error(`${node}: ${failure}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

try {
  console.log(await take(...process.argv.slice(2)));
} catch (error) {
  console.error(error.message);
  process.exitCode = 1;
}
