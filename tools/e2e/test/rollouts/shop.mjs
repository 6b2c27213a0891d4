// An Express program without code for dister or for signals. FAULT is `exit` or `500`, at once or FAULT_AFTER seconds after the first order.
import express from "express";

const { PORT, DISTER_INSTANCE, GREETING, FAULT, FAULT_AFTER } = process.env;
const EDITION = "first";
const WORK_MS = 100;
let status = 200;

function fail() {
  if (FAULT === "exit") process.exit(3);
  if (FAULT === "500") status = 500;
}

const app = express();
app.get("/up", (_request, response) => response.sendStatus(status));
app.post("/orders", express.text(), (_request, response) => {
  if (FAULT_AFTER) setTimeout(fail, 1_000 * Number(FAULT_AFTER));
  setTimeout(() => response.status(status).send(`${EDITION} ${GREETING} ${DISTER_INSTANCE}`), WORK_MS);
});

console.log(`starting with ${GREETING}`);
if (!FAULT_AFTER) fail();
app.listen(Number(PORT), "127.0.0.1");
