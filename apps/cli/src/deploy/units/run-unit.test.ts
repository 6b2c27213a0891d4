import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasProc } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { DRAIN_UNIT, DRAIN_UNIT_TEXT, readInstallation, runUnitText, unitName, unitPaths } from "./run-unit.ts";

type Unit = Parameters<typeof runUnitText>[0];

const UNIT: Unit = {
  service: "shop",
  process: "web",
  baseDir: "/srv/shop",
  instance: "vm1",
  user: "root",
  urls: ["http://127.0.0.1:4168"],
  token: { id: "3F2A9C0D41B7E865", isCreated: true },
  command: [process.execPath, "/usr/local/bin/dister", "run", "shop"],
  environment: { PATH: "/usr/bin" },
  port: 3_000,
};

const ODD: Unit = {
  ...UNIT,
  service: "100%",
  process: "mailer",
  command: [process.execPath, "$PORT", "$$", "%h", 'say "hi"', "it's", "a\\b", "one\nUser=evil", "", ";"],
  caFile: "/srv/my 100%/$x",
  environment: { PATH: "/opt/a b/$x/%h" },
  port: 80,
};

const linesOf = (unit: Unit): string[] => runUnitText(unit).split("\n");

test("the unit outlasts crashes, lets dister run stop the program, and does not wait for the node", () => {
  const settings = ["Restart=always", "StartLimitIntervalSec=0", "KillMode=process", "OOMPolicy=continue"];
  expect(linesOf(UNIT)).toEqual(expect.arrayContaining([...settings, "StateDirectory=dister-shop"]));
  expect(linesOf(UNIT).filter((line) => line.startsWith("After="))).toEqual(["After=network-online.target"]);
});

test("the unit gets its token as a credential", () => {
  expect(linesOf(UNIT).filter((line) => line.includes("DISTER_TOKEN"))).toEqual([
    "LoadCredential=DISTER_TOKEN_FILE:/etc/credstore/dister-shop.token",
    "Environment=DISTER_TOKEN_FILE=/run/credentials/dister-shop.service/DISTER_TOKEN_FILE",
  ]);
});

test.each([
  [1_023, true],
  [1_024, false],
  [undefined, false],
])("with the port %j, the right to bind a low port is %s", (port, expected) => {
  expect(linesOf({ ...UNIT, port }).includes("AmbientCapabilities=CAP_NET_BIND_SERVICE")).toBe(expected);
});

test("each setting escapes exactly the characters that systemd interprets in it", () => {
  const words = String.raw`"$$PORT" "$$$$" "%%h" "say \"hi\"" "it's" "a\\b" "one\nUser=evil" "" ";"`;
  expect(runUnitText(ODD)).toContain(` ${words}\n`);
  expect(linesOf(ODD)).toContain('Environment="PATH=/opt/a b/$x/%%h"');
  expect(linesOf(ODD)).toContain("LoadCredential=DISTER_CA_FILE:/srv/my 100%%/$x");
});

test.each(["/srv/a\nUser=root", "/srv/a\\", "/srv/a "])(
  "the path %j, which a unit cannot express, is refused",
  (caFile) => {
    expect(() => runUnitText({ ...UNIT, caFile })).toThrow("a systemd unit cannot contain the name");
  },
);

test("a later command reads the installation from the unit, and recognizes a unit of someone else", () => {
  expect(readInstallation(runUnitText(ODD))).toEqual(ODD);
  expect(readInstallation("[Service]\nExecStart=/usr/local/bin/dister run shop -- node server.js\n")).toBeUndefined();
});

test("the name of a unit has the service and --name, without the characters that have a meaning for systemd", () => {
  const names = [{ service: "shop" }, { service: "shop", name: "b" }, { service: "a@b:c%é" }];
  expect(names.map(unitName)).toEqual(["dister-shop", "dister-shop-b", "dister-a_b_c__"]);
});

test("a process type has a unit that no other service can have, and shares the token of its service", () => {
  const db = { service: "shop", process: "db" };
  const lookalikes = ["shop-db", "shop.db", "shop_db", "shop@db"].map((service) => unitName({ service }));
  expect(lookalikes).not.toContain(unitName(db));
  expect(unitPaths(db).token).toBe(unitPaths({ service: "shop" }).token);
});

test.each(["", "../x", "a\nUser=root", "a\n", "%h", "A", "a.b", "a@b"])("the process type %j gets no unit", (type) => {
  expect(() => runUnitText({ ...UNIT, process: type })).toThrow("not a valid name for a process type");
});

test.skipIf(!hasProc() || spawnSync("systemd-analyze", ["--version"]).status !== 0)(
  "systemd accepts the units without a warning",
  () => {
    const directory = mkdtempSync(join(tmpdir(), "dister-unit-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const units = [UNIT, ODD].map((unit) => [`${unitName(unit)}.service`, runUnitText(unit)] as const);
    const paths = [...units, [DRAIN_UNIT, DRAIN_UNIT_TEXT]].map(([name, text]) => {
      writeFileSync(join(directory, name), text);
      return join(directory, name);
    });
    const { status, stdout, stderr } = spawnSync("systemd-analyze", ["verify", ...paths], { encoding: "utf8" });
    expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: "" });
  },
);
