import { mkdtempSync, readFileSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ManualClock } from "@dister/testing";
import type { LogFields, Logger } from "@dister/types";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { writeCertificate } from "../../test/certificates.ts";
import { TlsFiles } from "./tls-files.ts";

const DAY_MS = 86_400_000;
const CHECK_MS = 10_000;

/** A manual clock whose wall clock starts at the current time, as certificates require. */
class WallClock extends ManualClock {
  readonly #start = Date.now();
  override wallMs(): number {
    return this.#start + this.nowMs();
  }
}

class Lines implements Logger {
  readonly lines: string[] = [];
  debug(): void {}
  info(message: string, _fields?: LogFields): void {
    this.lines.push(`info ${message}`);
  }
  warn(message: string): void {
    this.lines.push(`warn ${message}`);
  }
  error(message: string): void {
    this.lines.push(`error ${message}`);
  }
}

let directory: string;
let clock: WallClock;
let lines: Lines;
let files: TlsFiles | undefined;

const path = (name: string): string => join(directory, name);

async function opened(): Promise<TlsFiles> {
  const Tls = {
    cert: path("n.pem"),
    key: path("n-key.pem"),
    ca: path("ca.pem"),
    fallbackFile: "",
    strictHosts: false,
    issuers: CONFIG_DEFAULTS.Tls.issuers,
  } as const;
  files = await TlsFiles.open({ ...CONFIG_DEFAULTS, Tls }, { clock, logger: lines });
  return files!;
}

/** Lets a number of checks run, each after this time. */
async function check(count = 1, afterMs = CHECK_MS): Promise<void> {
  for (let done = 0; done < count; done++) {
    clock.advance(afterMs);
    await expect.poll(() => clock.pending, { interval: 1 }).toBe(1);
  }
}

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "dister-tls-files-"));
  clock = new WallClock();
  lines = new Lines();
});
afterEach(() => {
  files?.close();
  expect(clock.pending).toBe(0);
  rmSync(directory, { recursive: true });
});

describe("X6: the certificate files of a node", () => {
  it("are reloaded after a change, when they are unchanged for one check interval", async () => {
    await writeCertificate(directory, "n");
    const watched = await opened();
    const first = watched.current;
    await writeCertificate(directory, "n");
    await check();
    expect(watched.current).toBe(first);
    await check();
    expect(watched.current).not.toBe(first);
    expect(lines.lines).toEqual(["info certificates reloaded"]);
    await check(10);
    expect(lines.lines).toHaveLength(1);
  });

  it("are not used while certificate and key do not match", async () => {
    await writeCertificate(directory, "n");
    const watched = await opened();
    const first = watched.current;
    const old = readFileSync(path("n.pem"));
    await writeCertificate(directory, "n");
    renameSync(path("n.pem"), path("next.pem"));
    writeFileSync(path("n.pem"), old);
    await check();
    await check();
    expect(watched.current).toBe(first);
    expect(lines.lines).toEqual(["error certificate reload failed"]);
    renameSync(path("next.pem"), path("n.pem"));
    await check(2);
    expect(watched.current).not.toBe(first);
  });

  it("are reported once if they are missing, and reloaded after the next change", async () => {
    await writeCertificate(directory, "n");
    const watched = await opened();
    const first = watched.current;
    renameSync(path("n-key.pem"), path("aside.pem"));
    await check(20);
    expect(watched.current).toBe(first);
    expect(lines.lines).toHaveLength(1);
    renameSync(path("aside.pem"), path("n-key.pem"));
    const { atimeMs, mtimeMs } = statSync(path("n-key.pem"));
    utimesSync(path("n-key.pem"), atimeMs / 1_000, mtimeMs / 1_000 + 5);
    await check(2);
    expect(lines.lines.at(-1)).toBe("info certificates reloaded");
  });

  it("are reloaded immediately on request", async () => {
    await writeCertificate(directory, "n");
    const watched = await opened();
    const first = watched.current;
    await writeCertificate(directory, "n");
    await watched.reload();
    expect(watched.current).not.toBe(first);
  });

  it("cause a daily warning from 14 days before their expiry, then an error", async () => {
    await writeCertificate(directory, "n", { daysLeft: 15 });
    await opened();
    expect(lines.lines).toEqual([]);
    await check(2, DAY_MS);
    const soon = "warn certificate expires soon";
    expect(lines.lines.length).toBeGreaterThan(0);
    expect(new Set(lines.lines)).toEqual(new Set([soon]));
    const before = lines.lines.length;
    await check(1, DAY_MS);
    expect(lines.lines).toHaveLength(before + 1);
    await check(12, DAY_MS);
    await check();
    expect(lines.lines.at(-1)).toBe("error certificate expired");
  });
});
