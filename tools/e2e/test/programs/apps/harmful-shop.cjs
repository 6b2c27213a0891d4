// An Express program whose health check always passes. The variable HARM says what happens to its other requests.
const { existsSync } = require("node:fs");
const express = require("express");

const { HARM, RELEASE, PORT, HOST } = process.env;
let firstRequestMs;

const app = express();
app.get("/up", (_request, response) => response.send("up"));
app.all("/order", express.text(), (_request, response) => {
  firstRequestMs ??= Date.now();
  response.set("X-Version", RELEASE);
  if (HARM === "hang") return;
  if (existsSync("../../database-is-down")) return response.sendStatus(503);
  const rate = { all: 1, some: 0.05, cold: Date.now() - firstRequestMs < 1_000 ? 0.2 : 0 }[HARM] ?? 0;
  if (Math.random() < rate) throw new Error("the table orders is missing");
  response.send("ok");
});
app.listen(PORT, HOST);
