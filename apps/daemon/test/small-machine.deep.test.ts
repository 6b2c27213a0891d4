import { readFileSync } from "node:fs";
import { reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { daemonCommand, TestDirectory } from "../src/testing/test-directory.ts";
import { api } from "./daemons.ts";
import { canHideMemory, withMemory } from "./small-machine.ts";

/** What remains for the rest of the system. The pages of Node.js itself are not counted, because the kernel can drop them. */
const FREE_MIB = 32;
/** Enough to fill the history of changes and the versions of keys, and for several checkpoints. */
const REWRITTEN_BYTES = 300e6;

test.runIf(canHideMemory()).each([
  [256, 128],
  [256, 4_000],
  [256, 500_000],
  [512, 4_000],
])("on %i MiB, a node refuses values of %i bytes before it outgrows the machine", async (machineMib, valueBytes) => {
  const directory = new TestDirectory();
  onTestFinished(() => directory.remove());
  const ports = await reservePorts(3);
  const flags = ["Raft", "Repl", "Api"].map((name, at) => `--${name}Port=${ports[at]}`);
  const command = daemonCommand([...flags, "--MinNode=1", "--Ip=127.0.0.1", `--SavePath=${directory.path}`]);
  const { pid } = directory.run(withMemory(machineMib, directory.path, command), { PATH: process.env["PATH"]! });
  const url = `http://127.0.0.1:${ports[2]}`;
  await until(
    async () => (await api(url, "POST", "/api/v1/batch/set-keys", { a: "1" }).catch(() => undefined))?.status === 200,
  );

  const batchKeys = Math.min(500, Math.ceil(200_000 / valueBytes));
  const keysOf = (batch: number) => Array.from({ length: batchKeys }, (_, at) => `app/${batch}/${at}`);
  const write = (batch: number, digit: number) =>
    api(
      url,
      "POST",
      "/api/v1/batch/set-keys",
      Object.fromEntries(keysOf(batch).map((key) => [key, String(digit).repeat(valueBytes)])),
    );
  let batches = 0;
  while ((await write(batches, 0)).status === 200) batches++;
  expect(await write(batches, 0)).toMatchObject({ status: 507, code: "DISTER_ERR_STATE_FULL" });

  await api(url, "POST", "/api/v1/batch/delete-keys", keysOf(--batches));
  for (let count = 0; count * batchKeys * (valueBytes + 300) < REWRITTEN_BYTES; count++) {
    expect(await write(count % batches, Math.floor(count / batches + 1) % 10)).toMatchObject({ status: 200 });
  }
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const mibOf = (kind: string): number => Number(new RegExp(`${kind}:\\s+(\\d+)`).exec(status)![1]) / 1_024;
  expect(mibOf("VmHWM") - mibOf("RssFile")).toBeLessThan(machineMib - FREE_MIB);
});
