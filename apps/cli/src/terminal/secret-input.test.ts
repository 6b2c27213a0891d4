import { PassThrough } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { readSecretInput } from "./secret-input.ts";

/** Types pieces of text at a terminal, 100 ms apart. Returns the secret or the error, and all that was printed. */
async function type(...pieces: string[]): Promise<string[]> {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const stdin = Object.assign(new PassThrough(), { isTTY: true });
  const printed: unknown[] = [];
  const reading = readSecretInput("the value", { stdin, stderr: { write: (text) => printed.push(text) } }).catch(
    String,
  );
  for (const piece of pieces) {
    stdin.write(piece);
    await vi.advanceTimersByTimeAsync(100);
  }
  // Quick tests share a process, so a loop that another test has left could keep `runAllTimersAsync` from ending.
  await vi.advanceTimersByTimeAsync(5_000);
  return [await reading, printed.join("")];
}

test.each([
  [["ti", "ger\r"], /^tiger$/],
  [["one\r", "two\r", "three"], /several lines/],
  [["one\r", "two"], /several lines/],
  [["tiger", "\x03"], /canceled/],
])("typing %j at a terminal gives %s, and shows none of it", async (pieces, result) => {
  expect(await type(...pieces)).toEqual([expect.stringMatching(result), "Enter the value: \n"]);
});
