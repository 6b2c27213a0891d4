import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { WriteThread } from "./write-thread.ts";

const ONE_BYTE = [[0, Uint8Array.of(1)]] as const;

async function readyThread(): Promise<WriteThread> {
  const thread = new WriteThread();
  onTestFinished(() => thread.close());
  expect(thread.isReady).toBe(false);
  await until(() => thread.isReady, "the thread");
  return thread;
}

function opened(path: string): number {
  const descriptor = openSync(path, "w");
  onTestFinished(() => closeSync(descriptor));
  return descriptor;
}

function newPath(): string {
  const directory = mkdtempSync(join(tmpdir(), "dister-thread-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return join(directory, "file");
}

test("the thread writes small and large parts to any file", async () => {
  const thread = await readyThread();
  for (const bytes of [1, 3_000_000, 2]) {
    const path = newPath();
    const large = Buffer.alloc(bytes, 3);
    await thread.write(opened(path), [
      [3, large],
      [0, Uint8Array.of(1, 2)],
    ]);
    expect(readFileSync(path).equals(Buffer.concat([Uint8Array.of(1, 2, 0), large]))).toBe(true);
  }
});

test("the thread reports a failed write and a failed sync, and continues until it is closed", async () => {
  const thread = await readyThread();
  const file = opened(newPath());
  await expect(thread.write(opened("/dev/full"), ONE_BYTE)).rejects.toMatchObject({ code: "ENOSPC" });
  // It takes every write, and cannot be synced.
  await expect(thread.write(opened("/dev/null"), ONE_BYTE)).rejects.toMatchObject({ code: "EINVAL" });
  await thread.write(file, ONE_BYTE);
  await thread.close();
  await expect(thread.write(file, ONE_BYTE)).rejects.toThrow("the thread that writes has ended");
});
