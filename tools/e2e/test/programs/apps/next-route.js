// The only route handler of a Next.js program, which becomes app/[name]/route.js. callers.ts describes its routes.
import { createHash } from "node:crypto";
import { appendFileSync, existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** @type {(body: string | Buffer | ReadableStream) => unknown} */
const reply = (body) => new Response(body, { headers: { "X-Version": process.env.VERSION, "X-Process": process.pid } });

async function* lines() {
  for (let line = 0; existsSync("streaming"); line++) {
    yield Buffer.from(`${line}\n`);
    await sleep(20);
  }
  yield Buffer.from("end");
}

export async function GET(_request, { params }) {
  return reply((await params).name === "stream" ? ReadableStream.from(lines()) : "up");
}

export async function POST(request, { params }) {
  const body = Buffer.from(await request.arrayBuffer());
  if ((await params).name === "upload") return reply(createHash("sha256").update(body).digest("hex"));
  appendFileSync("orders", `${body.toString()}\n`);
  await sleep(10);
  return reply(body);
}
