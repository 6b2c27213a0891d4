// Projects in which the files of `application` use the packed packages.

import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, inject } from "vitest";
import { reservePorts } from "../../../apps/daemon/src/testing/index.ts";
import { run } from "../src/run.ts";

const INSTALL = ["install", "--no-audit", "--no-fund", "--prefer-offline", "--engine-strict"];

export const work = mkdtempSync(join(tmpdir(), "dister-application-"));
afterAll(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
export const DEAD_URL = `http://127.0.0.1:${(await reservePorts(1))[0]}`;

/** An empty project with these packages, and the files of the application. */
export async function install(name: string, installed: readonly string[]): Promise<string> {
  const directory = join(work, name);
  mkdirSync(directory);
  writeFileSync(join(directory, "package.json"), '{ "private": true }\n');
  await run("npm", [...INSTALL, ...installed], directory);
  cpSync(join(import.meta.dirname, "application"), directory, { recursive: true });
  return directory;
}

/** A project that has only the client. */
export function installClient(): Promise<string> {
  return install(
    "alone",
    inject("released").tarballs.filter((path) => path.includes("dister-client-")),
  );
}
