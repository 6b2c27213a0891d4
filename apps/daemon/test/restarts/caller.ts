// Posts to `orders` without retries until its input ends. Again and again, it stalls between a choice and its request.
import { connect } from "@dister/client";

const STALL_MS = 1_000;
const RUNNING_MS = 700;
const AT_ONCE = 4;

const transport = process.argv[2] === "http" ? "http" : "websocket";
const client = connect({ transport, timeoutMs: 300_000, onError: () => undefined });
const instances = new Set<string>();
let answered = 0;
let stalls = 0;
let stallsAtMs = 0;
let isOver = false;
process.stdin.resume().once("end", () => (isOver = true));

const send = client.createFetch({
  retries: 0,
  fetch(url, init) {
    if (performance.now() > stallsAtMs) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STALL_MS);
      stalls++;
      stallsAtMs = performance.now() + RUNNING_MS;
    }
    return fetch(url, init);
  },
});

async function post(): Promise<void> {
  try {
    const response = await send("http://orders/items", { method: "POST", body: "{}" });
    instances.add(await response.text());
    if (answered++ === 0) console.log("calling");
  } catch (error) {
    console.log(`failed: ${String((error as Error).cause ?? error)}`);
  }
}

async function work(): Promise<void> {
  while (!isOver) await post();
}

await Promise.all(Array.from({ length: AT_ONCE }, work));
await client.close();
console.log(`${transport}: ${answered} answers from ${instances.size} instances, ${stalls} stalls`);
