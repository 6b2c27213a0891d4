import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";

const MODULE = new URL("./stop-signals.ts", import.meta.url).href;

/** Runs a program that sends SIGTERM to itself after its set-up. Returns the words that it prints, and how it ends. */
async function outcome(setUp: string): Promise<string> {
  const program = `
    const [first, second] = await Promise.all([import("${MODULE}?1"), import("${MODULE}?2")]);
    const say = (word) => process.stdout.write(word + " ");
    const step = (word) => () => new Promise((resolve) => setTimeout(resolve, 5)).then(() => say(word));
    const join = (copy = first, own) => copy.onStopSignal({ drain: step("drain"), stop: step("stop"), beforeExit: step("close"), ...own });
    const kill = () => process.kill(process.pid, "SIGTERM");
    const exit = (signal) => (say(signal), process.exit(3));
    const pool = setInterval(() => {}, 1000);
    ${setUp};
    kill();`;
  const child = spawn(process.execPath, ["--input-type=module", "--eval", program]);
  onTestFinished(() => void child.kill("SIGKILL"));
  const [output, [code, signal]] = await Promise.all([text(child.stdout), once(child, "exit")]);
  return `${output}-> ${code ?? signal}`;
}

test.each([
  ["no other listener", "join()", "drain stop close -> 0"],
  ["a listener for the other signal", `join(); process.on("SIGINT", exit)`, "drain stop close -> 0"],
  ["an earlier listener that exits", `process.on("SIGTERM", exit); join()`, "drain stop SIGTERM -> 3"],
  [
    "a later listener that comes first",
    `join(); process.prependOnceListener("SIGTERM", exit)`,
    "drain stop SIGTERM -> 3",
  ],
  [
    "listeners in their order",
    `process.on("SIGTERM", () => say("a")); join(); process.on("SIGTERM", exit)`,
    "drain stop a SIGTERM -> 3",
  ],
  ["a listener that sends the signal again", `process.once("SIGTERM", kill); join()`, "drain stop -> SIGTERM"],
  [
    "a listener that acts only when it is alone",
    `process.on("SIGTERM", () => exit(process.listenerCount("SIGTERM"))); join()`,
    "drain stop 1 -> 3",
  ],
  [
    "a listener that was removed",
    `process.once("SIGTERM", exit); join(); process.off("SIGTERM", exit)`,
    "drain stop close -> 0",
  ],
  [
    "a listener that replaces all others",
    `join(); process.removeAllListeners("SIGTERM").on("SIGTERM", exit)`,
    "drain stop SIGTERM -> 3",
  ],
  ["a second signal", `process.on("SIGTERM", exit); join(first, { drain: async () => kill() })`, "stop SIGTERM -> 3"],
  ["two copies of the library", "join(first); join(second)", "drain drain stop stop close close -> 0"],
  ["a registration that has left", `process.on("SIGTERM", exit); join()()`, "SIGTERM -> 3"],
  ["nothing left at all", "join()()", "-> SIGTERM"],
])("a stop signal in a process with %s", async (_, setUp, expected) => {
  expect(await outcome(setUp)).toBe(expected);
});
