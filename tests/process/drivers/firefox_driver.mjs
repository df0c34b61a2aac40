// Controls a running Firefox over WebDriver BiDi, for support/firefox.py. The argument is its
// address. Each line of input is a JSON array with a command and its arguments, and gets one line
// of JSON as its result.
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const require = createRequire(new URL("../../../build/npm/", import.meta.url));
const browser = await require("puppeteer-core").connect({
  browserWSEndpoint: process.argv[2], protocol: "webDriverBiDi" });
const page = await browser.newPage();
// With this, Puppeteer cancels each sign-in for which it has no credentials.
await browser.connection.send("network.addIntercept", { phases: ["authRequired"] });

const commands = {
  async open(url, credentials) {
    await page.authenticate(credentials);
    const response = await page.goto(url);
    await page.authenticate(null);
    return response.status();
  },
  run: script => page.evaluate(script),
  print: async () => Buffer.from(await page.pdf({ format: "A4", printBackground: false }))
    .toString("base64"),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...rest] = JSON.parse(line);
  console.log(JSON.stringify(await commands[name](...rest) ?? null));
}
await browser.disconnect();
