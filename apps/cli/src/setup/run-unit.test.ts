import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { type RunUnit, readInstallation, runUnitText, unitName } from "./run-unit.ts";

const UNIT: RunUnit = {
  name: "dister-shop",
  installation: {
    service: "shop",
    instance: "vm1",
    user: "root",
    urls: ["http://127.0.0.1:4168"],
    token: { id: "3F2A9C0D41B7E865", isCreated: true },
  },
  command: [process.execPath, "/usr/local/bin/dister", "run", "shop", "--", "node", "server.js"],
  folder: "/",
  environment: { PATH: "/usr/bin" },
  credentials: { DISTER_TOKEN_FILE: "/etc/credstore/dister-shop.token" },
  stopMs: 60_000,
  ports: [3_000],
};

const ODD: RunUnit = {
  ...UNIT,
  installation: { ...UNIT.installation, service: "100%" },
  command: [process.execPath, "$PORT", "$$", "%h", 'say "hi"', "it's", "a\\b", "one\nUser=evil", "", ";"],
  folder: "/srv/my 100%/$x",
  environment: { PATH: "/opt/a b/$x/%h" },
  ports: [80],
};

const linesOf = (unit: RunUnit): string[] => runUnitText(unit).split("\n");

test("the unit outlasts crashes, lets dister run stop the program, and stops before a node that it does not need", () => {
  const settings = ["Restart=always", "StartLimitIntervalSec=0", "KillMode=mixed", "OOMPolicy=continue"];
  expect(linesOf(UNIT)).toEqual(expect.arrayContaining([...settings, "StateDirectory=dister-shop"]));
  expect(linesOf(UNIT).filter((line) => line.includes("disterd"))).toEqual([
    "After=network-online.target disterd.service",
  ]);
});

test("systemd waits for the drain in the cluster and for both time limits before it kills the program", () => {
  expect(linesOf(UNIT)).toContain("TimeoutStopSec=90");
  expect(linesOf({ ...UNIT, stopMs: 3_600_500 })).toContain("TimeoutStopSec=3631");
});

test("the unit gets its token as a credential", () => {
  expect(linesOf(UNIT).filter((line) => line.includes("DISTER_TOKEN"))).toEqual([
    "LoadCredential=DISTER_TOKEN_FILE:/etc/credstore/dister-shop.token",
    "Environment=DISTER_TOKEN_FILE=/run/credentials/dister-shop.service/DISTER_TOKEN_FILE",
  ]);
});

test.each([
  [[1_023], true],
  [[3_000, 80], true],
  [[1_024], false],
  [[], false],
])("with the ports %j, the right to bind a low port is %s", (ports, expected) => {
  expect(linesOf({ ...UNIT, ports }).includes("AmbientCapabilities=CAP_NET_BIND_SERVICE")).toBe(expected);
});

test("each setting escapes exactly the characters that systemd interprets in it", () => {
  const words = String.raw`"$$PORT" "$$$$" "%%h" "say \"hi\"" "it's" "a\\b" "one\nUser=evil" "" ";"`;
  expect(runUnitText(ODD)).toContain(` ${words}\n`);
  expect(linesOf(ODD)).toContain('Environment="PATH=/opt/a b/$x/%%h"');
  expect(linesOf(ODD)).toContain("WorkingDirectory=/srv/my 100%%/$x");
});

test.each(["/srv/a\nUser=root", "/srv/a\\", "/srv/a "])(
  "the folder %j, which a unit cannot express, is refused",
  (folder) => {
    expect(() => runUnitText({ ...UNIT, folder })).toThrow("a systemd unit cannot contain the name");
  },
);

test("a later command reads the installation from the unit, and recognizes a unit of someone else", () => {
  expect(readInstallation(runUnitText(ODD))).toEqual(ODD.installation);
  expect(readInstallation("[Service]\nExecStart=/usr/local/bin/dister run shop -- node server.js\n")).toBeUndefined();
});

test("the name of a unit has the service and --name, without the characters that have a meaning for systemd", () => {
  expect([unitName("shop", undefined), unitName("shop", "b"), unitName("a@b:c%é", undefined)]).toEqual([
    "dister-shop",
    "dister-shop-b",
    "dister-a_b_c__",
  ]);
});

test.skipIf(spawnSync("systemd-analyze", ["--version"]).status !== 0)(
  "systemd accepts the units without a warning",
  () => {
    const folder = mkdtempSync(join(tmpdir(), "dister-unit-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const paths = [UNIT, ODD].map((unit, index) => {
      const path = join(folder, `dister-${index}.service`);
      writeFileSync(path, runUnitText(unit));
      return path;
    });
    const { status, stdout, stderr } = spawnSync("systemd-analyze", ["verify", ...paths], { encoding: "utf8" });
    expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: "" });
  },
);
