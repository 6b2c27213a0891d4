import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { CapturedOutput, lossySink } from "./output.ts";

function capture() {
  const stream = new Readable({ read() {} });
  const passed: string[] = [];
  const sink = (lines: Uint8Array): void => void passed.push(Buffer.from(lines).toString());
  const { promise: exited, resolve: exit } = Promise.withResolvers<number>();
  const output = new CapturedOutput({ outputs: [stream], exited }, { mark: "m", sinks: [sink, sink], variables: {} });
  const print = (text: string): void => void stream.emit("data", Buffer.from(text));
  return { stream, output, passed, print, exit };
}

test("a line is passed on when it is complete, and an empty one is not remembered", () => {
  const { output, passed, print } = capture();
  print("one");
  expect([passed, output.lastLines()]).toEqual([[], []]);
  print(" line\n\ntwo");
  print("\n");
  expect(passed).toEqual(["[m] one line\n[m] \n", "[m] two\n"]);
  expect(output.lastLines()).toEqual(["one line", "two"]);
});

test("JSON after a priority gets no mark, and other text in braces does", () => {
  const { passed, print } = capture();
  print('<3>{"a":1}\n{a}\n');
  expect(passed).toEqual(['<3>{"a":1}\n[m] {a}\n']);
});

test("the rest of a cut line is not remembered, because it may begin within a password, but later lines are", () => {
  const { output, print } = capture();
  print("x".repeat(1 << 20));
  print("ssword\nnext\n");
  print("last\n");
  expect(output.lastLines().slice(1)).toEqual(["next", "last"]);
});

test.for(["end", "error"])("an unfinished line is passed on once, at the %s of its stream", async (event) => {
  const { stream, output, passed, print, exit } = capture();
  print("half");
  stream.emit(event);
  expect(passed).toEqual(["[m] half\n"]);
  stream.destroy();
  exit(3);
  expect([await output.exited, passed.length]).toEqual([3, 1]);
});

test("an exit is reported only after the output that was under way", async () => {
  const { output, print, exit } = capture();
  exit(0);
  setImmediate(print, "last words");
  await output.exited;
  expect(output.lastLines()).toEqual(["last words"]);
});

test("a loss is reported once, before the next line", () => {
  const written: string[] = [];
  const stream = { writableLength: 4 << 20, write: (bytes: Uint8Array) => written.push(String(bytes)) };
  const sink = lossySink(stream);
  sink(Buffer.from("lost"));
  stream.writableLength--;
  for (const line of ["a", "b"]) sink(Buffer.from(line));
  expect(written).toEqual([expect.stringContaining("dropped 4 bytes"), "a", "b"]);
});

test("short lines are dropped long before their bytes fill the backlog", () => {
  const stream = { writableLength: 0, write: (bytes: Uint8Array) => (stream.writableLength += bytes.length) };
  const sink = lossySink(stream);
  for (let count = 0; count < 40_000; count++) sink(Buffer.from("\n"));
  expect(stream.writableLength).toBe(32_768);
  stream.writableLength = 0;
  sink(Buffer.from("\n"));
  expect(stream.writableLength).toBeGreaterThan(1);
});

test("a flood pauses its stream, and loses no line", async () => {
  const { stream, passed, output } = capture();
  let count = 0;
  stream.on("pause", () => stream.push("last\n"));
  while (!stream.isPaused() && count < 1_000) {
    stream.emit("data", Buffer.alloc(1 << 16, "\n"));
    count++;
  }
  expect(stream.isPaused()).toBe(true);
  await expect.poll(() => output.lastLines()).toContain("last");
  expect(passed.join("").indexOf("[m] last")).toBe(count * ("[m] \n".length << 16));
});
