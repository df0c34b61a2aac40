// Takes a number with ioredis for each line of input.
const Redis = require("ioredis");
const readline = require("readline");

// ioredis reconnects by itself, and then sends its unanswered commands again.
const client = new Redis(Number(process.argv[2]), "127.0.0.1").on("error", () => {});
readline.createInterface({ input: process.stdin })
  .on("line", () => client.incr(":1:invoices").then(
    (number) => console.log(String(number)), (error) => console.log("failed:", error.message)))
  .on("close", () => client.disconnect());
