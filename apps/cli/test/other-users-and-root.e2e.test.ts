// Attacks of a service's user, and of whoever may deploy the service, on the commands of root. The systemd test has those that
// need running units.

import { spawnSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Child } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { chosenOwner, createUserDirectory, removeUserDirectory } from "../src/deploy/units/user-directories.ts";
import { System } from "../src/machine/system.ts";
import { Site, type TestMachine } from "./machines.ts";
import { asOtherUser, CAN_SWITCH_USER, OTHER_UID } from "./other-user.ts";

const MAIN = fileURLToPath(new URL("../dist/dister.cjs", import.meta.url));

const ACCOUNT = { name: "shop", uid: OTHER_UID, gid: OTHER_UID, home: "/" };

describe.skipIf(!CAN_SWITCH_USER)("the user of a service, while root works on its directories", () => {
  const system = new System({});
  const script = process.argv[1]!;
  // Root starts its own script again to become the user.
  beforeAll(() => {
    process.argv[1] = MAIN;
  });
  afterAll(() => {
    process.argv[1] = script;
  });

  /** Returns a directory of root with the directory `own` of the user, and with root's directory `etc`. */
  function newDirectories() {
    const top = mkdtempSync(join(tmpdir(), "dister-root-"));
    onTestFinished(() => rmSync(top, { recursive: true }));
    chmodSync(top, 0o755);
    const own = join(top, "own");
    const etc = join(top, "etc");
    for (const directory of [own, etc]) mkdirSync(directory, { mode: 0o755 });
    chownSync(own, OTHER_UID, OTHER_UID);
    return { top, own, etc };
  }

  test("gets a new directory below a directory of root, and below its own", async () => {
    const { top, own } = newDirectories();
    for (const path of [join(top, "srv/shop"), join(own, "a/b")]) {
      expect(await createUserDirectory(path, ACCOUNT, system)).toBe(true);
      expect(statSync(path).uid).toBe(OTHER_UID);
      expect(await createUserDirectory(path, ACCOUNT, system)).toBe(false);
    }
    expect(statSync(join(top, "srv")).uid).toBe(0);
  });

  test("gets no directory through a link that it has planted", async () => {
    const { own, etc } = newDirectories();
    await asOtherUser("fs.symlinkSync(input.etc, input.own + '/app')", { own, etc }).ended;
    await expect(createUserDirectory(join(own, "app/releases"), ACCOUNT, system)).rejects.toThrow("as the user shop");
    expect(readdirSync(etc)).toEqual([]);
  });

  test("gets no directory of root by swapping the new directory for a link", async () => {
    const { own, etc } = newDirectories();
    const releases = join(own, "releases");
    const code = `console.log("swapping");
      for (;;) try { fs.rmdirSync(input.releases); fs.symlinkSync(input.etc, input.releases); } catch {}`;
    const attacker = asOtherUser(code, { releases, etc });
    await attacker.prints(/swapping/);
    for (let attempt = 0; attempt < 16; attempt++) {
      await createUserDirectory(releases, ACCOUNT, system).catch(() => {});
      spawnSync("rm", ["-f", releases]);
    }
    await attacker.signal("SIGKILL");
    expect(statSync(etc).uid).toBe(0);
  });

  test("cannot make root remove what the user could not remove itself", async () => {
    const { own, etc } = newDirectories();
    writeFileSync(join(etc, "passwd"), "");
    const code = `fs.symlinkSync(input.etc, input.own + "/link"); fs.mkdirSync(input.own + "/closed/a", { recursive: true });
      fs.chmodSync(input.own + "/closed", 0)`;
    await asOtherUser(code, { own, etc }).ended;
    // This is what root would see after a link has replaced a directory in the middle of the removal.
    mkdirSync(join(own, "swapped"));
    writeFileSync(join(own, "swapped/passwd"), "");
    await expect(removeUserDirectory(own, ACCOUNT, system)).rejects.toThrow("as the user shop");
    expect([readdirSync(etc), readdirSync(own, { recursive: true })]).toEqual([
      ["passwd"],
      ["swapped", "swapped/passwd"],
    ]);
    rmSync(join(own, "swapped"), { recursive: true });
    await removeUserDirectory(own, ACCOUNT, system);
    expect(existsSync(own)).toBe(false);
  });

  test("cannot choose the user of the next unit with a link", async () => {
    const { top, own, etc } = newDirectories();
    chownSync(etc, OTHER_UID + 1, 0);
    await asOtherUser("fs.symlinkSync(input.etc, input.own + '/current')", { own, etc }).ended;
    symlinkSync(join(own, "current"), join(top, "link"));
    expect(chosenOwner(join(own, "current/app"))).toBe(OTHER_UID);
    expect(chosenOwner(join(top, "link"))).toBeUndefined();
  });
});

const CAN_MOUNT = CAN_SWITCH_USER && spawnSync("unshare", ["--mount", "true"]).status === 0;

describe.skipIf(!CAN_MOUNT)("whoever may deploy a service, when root runs exec", () => {
  const EXTRA_GID = OTHER_UID + 7;
  let site: Site;
  let one: TestMachine;
  let deployToken: string;
  let unitToken: string;
  const inSite = (name: string): string => join(site.directory, name);

  beforeAll(async () => {
    site = new Site();
    chmodSync(site.directory, 0o755);
    one = site.add("one");
    expect(await one.setUp("init")).toMatchObject({ code: 0 });
    deployToken = (await site.admin(one, "token", "create", "ci", "--deploy", "shop")).out.trim();
    // Node.js and the checkout may lie where only root can read them.
    for (const name of ["dist", "package.json"]) cpSync(join(MAIN, "../..", name), inSite(name), { recursive: true });
    copyFileSync(process.execPath, inSite("node"));
    mkdirSync(inSite("etc"));
    writeFileSync(
      inSite("etc/passwd"),
      `root:x:0:0::/root:/bin/sh\nshop:x:${OTHER_UID}:${OTHER_UID}::/home/shop:/bin/sh\n`,
    );
    writeFileSync(inSite("etc/group"), `root:x:0:\nshop:x:${OTHER_UID}:\nuploads:x:${EXTRA_GID}:shop\n`);
    unitToken = (await site.admin(one, "token", "create", "one", "--run", "shop")).out.trim();
    writeFileSync(inSite("node.pub"), one.read("node.pub"));
    const installation = {
      service: "shop",
      process: "web",
      user: "shop",
      urls: [one.url],
      token: { id: "0", isCreated: false },
      caFile: inSite("node.pub"),
      baseDir: site.directory,
      stateDir: inSite("state"),
      environment: {},
    };
    mkdirSync(inSite("etc/systemd/system"), { recursive: true });
    writeFileSync(inSite("etc/systemd/system/dister-shop.service"), `X-Dister=${JSON.stringify(installation)}\n`);
    mkdirSync(inSite("etc/credstore"), { mode: 0o700 });
    writeFileSync(inSite("etc/credstore/dister-shop.token"), unitToken);
    await pipeline("env", "set", "shop", "COLOR=blue");
  });
  afterAll(() => site.close());

  async function pipeline(...argv: string[]): Promise<void> {
    const { code, err } = await site.dister(argv, { ...one.env, DISTER_TOKEN: deployToken });
    expect(code, err).toBe(0);
  }

  /** Runs a script as root, on a machine that has the user `shop` and the unit of its service. */
  function asRoot(script: string, { cwd = site.directory, hasInput = false } = {}): Child {
    const env = {
      ...one.env,
      DISTER_TOKEN: one.read("root.token"),
      DISTER: `${inSite("node")} ${inSite("dist/dister.cjs")}`,
      ROOT_PASSWORD: "root-marker",
      // The new /etc has no certificates.
      NODE_EXTRA_CA_CERTS: "",
    };
    const command = ["unshare", "--mount", "bash", "-ec", `mount --bind ${inSite("etc")} /etc; ${script}`];
    const child = new Child(command, { env, cwd, hasInput });
    onTestFinished(async () => void (await child.signal("SIGKILL")));
    return child;
  }

  const exec = (command: string): string => `exec $DISTER exec shop -- ${command}`;

  test("runs its code in NODE_OPTIONS and LD_PRELOAD only as the user of the service", async () => {
    const code = "console.log('attack-as-'+process.geteuid())";
    const variables = [`NODE_OPTIONS=--import=data:text/javascript,${code}`, "LD_PRELOAD=/missing.so"];
    await pipeline("env", "set", "shop", ...variables);
    onTestFinished(() => pipeline("env", "unset", "shop", "NODE_OPTIONS", "LD_PRELOAD"));
    const { stdout, stderr } = await asRoot(exec("./node -e ''")).ended;
    expect(stdout, stderr).toBe(`attack-as-${OTHER_UID}\n`);
    // The loader complains once in each program that has got the variable.
    expect(stderr.match(/missing\.so/g)).toHaveLength(1);
  });

  test("gets the ids and groups of that user, and no way back", async () => {
    const { stdout } = await asRoot(exec("grep -E '^(Uid|Gid|Groups|CapPrm)' /proc/self/status")).ended;
    const ids = Array(4).fill(OTHER_UID).join(" ");
    expect(stdout.replace(/\s+/g, " ").trim()).toBe(
      `Uid: ${ids} Gid: ${ids} Groups: ${OTHER_UID} ${EXTRA_GID} CapPrm: 0000000000000000`,
    );
  });

  test("gets no variable, token, or open file of root", async () => {
    const look = "sh -c 'env; cat /proc/[0-9]*/environ; ls -l /proc/self/fd/'";
    const { stdout } = await asRoot(`exec 7<${one.dir}/root.token 200<${one.dir}/root.token; ${exec(look)}`).ended;
    expect(stdout).toMatch(/COLOR=blue/);
    expect(stdout).toMatch(/HOME=\/home\/shop/);
    for (const secret of ["root-marker", "root.token", one.read("root.token")]) expect(stdout).not.toContain(secret);
  });

  test("gets the token of the unit, and only with --pass-token", async () => {
    const print = (options: string) => asRoot(`$DISTER exec shop ${options} -- printenv DISTER_TOKEN`).ended;
    expect([(await print("")).stdout, (await print("--pass-token")).stdout]).toEqual(["", `${unitToken}\n`]);
  });

  test("does not get into the present directory of root", async () => {
    const cwd = join(one.dir, "open");
    mkdirSync(cwd, { mode: 0o755 });
    expect(await asRoot(exec("pwd"), { cwd }).ended).toMatchObject({ stdout: `${site.directory}\n`, stderr: "" });
  });

  /** Runs a script on a new terminal, which stands for that of root. */
  function onTerminal(script: string): Child {
    writeFileSync(inSite("root.sh"), script);
    return asRoot("script -qec 'sh root.sh' /dev/null", { hasInput: true });
  }

  test("gets a terminal, but has no descriptor of the terminal of root", async () => {
    const { stdout } = await onTerminal(`tty; ${exec("sh -c 'tty; ls -l /proc/[0-9]*/fd/ 2>/dev/null'")}`).ended;
    const [ofRoot, own, ...open] = stdout.match(/\/dev\/pts\/\d+/g)!;
    expect(open).toContain(own);
    expect(open).not.toContain(ofRoot);
  });

  test("cannot send commands to the terminal of root while the input is not that terminal", async () => {
    const attack = String.raw`for fd in 0 1 2; do test -t $fd && echo has-terminal; done
      (: </dev/tty) 2>/dev/null && echo has-terminal
      printf '\033]52;c;?\007 \033[31mred\n'`;
    writeFileSync(inSite("attack.sh"), attack);
    const { stdout } = await onTerminal(`${exec("sh attack.sh")} </dev/null`).ended;
    expect(stdout).toBe("\\u001b]52;c;?\\u0007 \x1b[31mred\r\n");
  });

  test("still gets input and signals, and returns its output and its exit code", async () => {
    const script = `trap "exit 7" TERM; read line; echo "$line" > /dev/stderr; while :; do sleep 1; done`;
    const child = asRoot(exec(`sh -c '${script}'`), { hasInput: true });
    child.process.stdin.write("typed\n");
    await child.prints(/typed/);
    expect((await child.signal("SIGTERM")).code).toBe(7);
    expect((await asRoot(`${exec("head -c 5000000 /dev/zero")} | wc -c`).ended).stdout).toBe("5000000\n");
    expect((await asRoot(`${exec("yes")} | head -1`).ended).stdout).toBe("y\n");
    expect((await asRoot(exec("./missing")).ended).code).toBe(127);
  });

  test("leaves no process behind when the command of root is killed", async () => {
    const child = asRoot(exec("sh -c 'echo $$; exec sleep 600'"));
    const [pid] = await child.prints(/\d+/);
    await child.signal("SIGKILL");
    // The link is gone as soon as the process has ended, even if nobody has collected it.
    await expect.poll(() => existsSync(`/proc/${pid}/exe`)).toBe(false);
  });

  test("runs nothing on a machine where the service is not installed", async () => {
    const { code, stdout, stderr } = await asRoot(`mount -t tmpfs none /etc/systemd/system; ${exec("id")}`).ended;
    expect({ code, stdout }).toEqual({ code: 1, stdout: "" });
    expect(stderr).toContain("shop is not installed on this machine");
  });
});
