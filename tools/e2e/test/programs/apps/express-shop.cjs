// An Express program that knows nothing about dister, and has no handler for signals. callers.ts describes its routes.
const { createHash } = require("node:crypto");
const { appendFileSync, existsSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const express = require("express");

const app = express();
app.use((_request, response, next) => {
  response.set({ "X-Version": process.env.VERSION, "X-Process": process.pid });
  next();
});
app.get("/up", (_request, response) => response.send("up"));
app.post("/order", express.text(), async (request, response) => {
  appendFileSync("orders", `${request.body}\n`);
  await sleep(10);
  response.send(request.body);
});
app.post("/upload", express.raw({ limit: "10mb" }), (request, response) => {
  response.send(createHash("sha256").update(request.body).digest("hex"));
});
app.get("/stream", async (_request, response) => {
  for (let line = 0; existsSync("streaming"); line++) {
    response.write(`${line}\n`);
    await sleep(20);
  }
  response.end("end");
});
app.listen(process.env.PORT, process.env.HOST);
