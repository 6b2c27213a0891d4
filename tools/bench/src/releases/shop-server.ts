// The shop as a real process. Its argument is the name of a case, and its directory contains the file of the world.

import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { selectCases } from "./cases.ts";
import { Chance } from "./chance.ts";
import { fieldsOf } from "./messages.ts";
import { buildRelease } from "./shop.ts";
import { ShopProcess, WORLD_FILE, type World } from "./shop-process.ts";

const readWorld = (): World => JSON.parse(readFileSync(WORLD_FILE, "utf8")) as World;
const world = readWorld();
const release = buildRelease(process.env["RELEASE"]!, selectCases(process.argv[2]!)[0]!);
const chance = new Chance({ next: Math.random });
const shop = new ShopProcess(release, { world, chance, wallMs: Date.now, log: console.error });

setInterval(() => (world.deployAtMs ??= readWorld().deployAtMs), 500);

createServer((request, reply) => {
  const respond = (body: string): void => {
    const fields = fieldsOf(request.rawHeaders);
    const answer = shop.handle({ method: request.method!, target: request.url!, fields, body });
    if (answer === "crash") process.exit(1);
    if (answer === "hang") return;
    reply.statusCode = answer.status;
    for (const { key, value } of answer.fields) reply.appendHeader(key, value);
    setTimeout(() => reply.end(answer.body), answer.delayMs);
  };
  text(request).then(respond, () => reply.destroy());
}).listen(Number(process.env["PORT"]), "127.0.0.1");
