// An ordinary program: it has no code of dister, and takes its settings from the environment.
const { createServer } = require("node:http");

const { PORT, CURRENCY, POOL_SIZE } = process.env;
// The harm of a bad value often shows only after the start.
let isExhausted = false;
if (Number(POOL_SIZE) < 5) setTimeout(() => (isExhausted = true), 4_000);

createServer((_request, response) => {
  response.writeHead(isExhausted ? 500 : 200).end(isExhausted ? "no connection left" : `9.90 ${CURRENCY}`);
}).listen(PORT, "127.0.0.1");
