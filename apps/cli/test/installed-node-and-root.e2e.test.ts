// The commands that root runs on the stopped node of a machine, whose data belongs to another user.

import { spawnSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { startTestNode } from "@dister/daemon/testing";
import { Child } from "@dister/testing/internal";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { Site } from "./machines.ts";
import { CAN_SWITCH_USER, OTHER_UID } from "./other-user.ts";
import { MAIN } from "./supervised.ts";

const CAN_MOUNT = CAN_SWITCH_USER && spawnSync("unshare", ["--mount", "true"]).status === 0;
const RESTORE = "snapshot restore root/monday.backup --force --other-group";

describe.skipIf(!CAN_MOUNT)("root, on the installed node", () => {
  let site: Site;
  const inSite = (name: string): string => join(site.directory, name);
  const filesOf = (name: string): string[] => readdirSync(inSite(name), { recursive: true, encoding: "utf8" }).sort();

  /** Runs a command on a machine whose `/etc` has only the configuration of the node. */
  function asRoot(command: string) {
    const script = `mount --bind etc /etc; umask 022; exec ${process.execPath} dist/dister.cjs ${command}`;
    const env = { NODE_EXTRA_CA_CERTS: "" };
    return new Child(["unshare", "--mount", "bash", "-ec", script], { cwd: site.directory, env }).ended;
  }

  beforeEach(async () => {
    site = new Site();
    chmodSync(site.directory, 0o755);
    // The checkout may lie where only root can read it.
    for (const name of ["bin", "dist", "package.json"])
      cpSync(join(MAIN, "../..", name), inSite(name), { recursive: true });
    for (const name of ["etc/dister", "root", "data"]) mkdirSync(inSite(name), { recursive: true, mode: 0o700 });
    chownSync(inSite("data"), OTHER_UID, OTHER_UID);
    writeFileSync(inSite("etc/dister/dister.json"), JSON.stringify({ SavePath: inSite("data") }));
    const node = await startTestNode();
    await site.dister(["snapshot", "save", inSite("root/monday.backup"), "--api", node.url]);
    await node.stop();
    const { code, stderr } = await asRoot(RESTORE);
    expect(code, stderr).toBe(0);
  });
  afterEach(() => site.close());

  test("leaves only files of the node's user, and keeps its own files private", async () => {
    for (const command of ["token reset > root/token", "node reset --yes", RESTORE]) {
      const { code, stderr } = await asRoot(command);
      expect(code, stderr).toBe(0);
      expect(filesOf("data").filter((name) => statSync(inSite(`data/${name}`)).uid !== OTHER_UID)).toEqual([]);
    }
    expect(statSync(inSite("root/token")).mode & 0o777).toBe(0o600);
  });

  test.each([
    ["token reset", "dister.db"],
    ["recover --yes", "dister.db"],
    ["node reset --yes --delete", "dister.db"],
    [RESTORE, "dister.db.restoring"],
  ])("changes nothing of root's with %s, if %s is a link", async (command, link) => {
    cpSync(inSite("data/dister.db"), inSite("root/own"), { recursive: true });
    for (const path of ["root/own/lock", "root/own/log/lock", "data/dister.db"])
      rmSync(inSite(path), { recursive: true });
    symlinkSync(inSite("root/own"), inSite(`data/${link}`));
    const before = filesOf("root/own");
    await asRoot(command);
    expect(filesOf("root/own")).toEqual(before);
  });
});
