import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NO_LOGGER } from "@dister/types";
import { expect, onTestFinished, test } from "vitest";
import { PortsFile } from "./ports-file.ts";

const PORTS = ["192.0.2.1:80", "[2001:db8::1]:443"];

function setUp() {
  const directory = mkdtempSync(join(tmpdir(), "dister-ports-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const warnings: string[] = [];
  const logger = { ...NO_LOGGER, warn: (message: string) => void warnings.push(message) };
  return { path: join(directory, "reached-ports"), warnings, open: () => PortsFile.open(directory, logger) };
}

test.each([[PORTS], [[]]])("the next process gets the last ports that were saved: %j", async (ports) => {
  const { warnings, open } = setUp();
  const first = await open();
  first.save(["192.0.2.9:80"]);
  first.save(ports);
  await first.close();
  expect([first.saved, (await open()).saved, warnings]).toEqual([[], ports, []]);
});

test("damage costs only the lines that it hits", async () => {
  const { path, open } = setUp();
  writeFileSync(path, `\uFEFF${PORTS[0]}\r\n\0\0\0\r\n${PORTS[1]}\r\n`);
  expect((await open()).saved).toEqual(expect.arrayContaining(PORTS));
});

test("a file that cannot be read or written gets a warning, and stops nothing", async () => {
  const { path, warnings, open } = setUp();
  mkdirSync(path);
  const file = await open();
  file.save(PORTS);
  await file.close();
  expect([file.saved, warnings]).toEqual([[], Array(2).fill("the file of the reached ports is unusable")]);
});
