// Attacks of a second, unprivileged user on `dister run`, in a cluster from `dister init`.

import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Child, reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { Site, type TestMachine } from "./machines.ts";
import { asOtherUser, CAN_SWITCH_USER, OTHER_UID } from "./other-user.ts";
import { MAIN } from "./supervised.ts";

const PRINT = 'console.log("start", process.pid, JSON.stringify(process.env));';
const LISTEN =
  'require("node:http").createServer((_, reply) => reply.end("own")).listen(process.env.PORT, process.env.HOST);';

describe.skipIf(!CAN_SWITCH_USER)("another user of a machine with dister run", () => {
  let site: Site;
  let one: TestMachine;

  beforeAll(async () => {
    site = new Site();
    // Every user can create files here, as in /tmp.
    chmodSync(site.directory, 0o1777);
    one = site.add("one");
    expect(await one.setUp("init")).toMatchObject({ code: 0 });
  });
  afterAll(() => site.close());

  function dister(...args: string[]): Child {
    const directories = {
      STATE_DIRECTORY: join(site.directory, "state"),
      DISTER_KEYPAIR_DIR: join(site.directory, "keys"),
    };
    const env = {
      ...one.env,
      ...directories,
      DISTER_TOKEN: one.read("root.token").trim(),
      TMPDIR: site.directory,
    };
    const child = new Child([process.execPath, MAIN, ...args], { env, cwd: one.dir, hasInput: true });
    onTestFinished(async () => void (await child.signal("SIGKILL")));
    return child;
  }

  const startRun = (service: string, options: string[], program = PRINT + LISTEN) =>
    dister("run", service, "--min-wait", "0", ...options, "--", process.execPath, "--eval", program);

  async function plant(files: Record<string, string>): Promise<void> {
    const code = `for (const [file, text] of Object.entries(input)) {
      fs.mkdirSync(path.dirname(file), { recursive: true });
      fs.writeFileSync(file, text);
    }`;
    expect(await asOtherUser(code, files).ended).toMatchObject({ code: 0 });
  }

  test.each([
    ["that everyone can write", 0o777],
    ["that everyone can write, with the sticky bit", 0o1777],
    ["that this user has created first", undefined],
  ])("cannot plant a saved version in a state directory %s", async (_name, mode) => {
    const service = `saved-${mode}`;
    const saved = join(site.directory, "state", `${service}.json`);
    const directory = join(site.directory, service);
    await site.admin(one, "env", "set", service, "NAME=honest");
    const honest = startRun(service, []);
    await until(() => existsSync(saved) && readFileSync(saved, "utf8").includes("honest"));
    await honest.signal("SIGTERM");
    if (mode !== undefined) chmodSync(mkdirSync(directory, { recursive: true })!, mode);
    await plant({ [join(directory, `${service}.json`)]: readFileSync(saved, "utf8").replace("honest", "planted") });

    const run = startRun(service, ["--state-dir", directory]);
    await until(() => run.hasEnded || run.output.includes("planted"));
    expect(run.output).toMatch(/^\S* ?cannot trust .*chmod go-w"\n$/);
  });

  test("cannot plant the next release", async () => {
    const directory = join(site.directory, "releases");
    await plant(
      Object.fromEntries(["r1/a", ".dister/r1.made", ".dister/r1.done"].map((file) => [join(directory, file), ""])),
    );
    await site.admin(one, "env", "set", "built", "NAME=a");
    await site.admin(one, "deploy", "built", "r1");
    const run = startRun("built", ["--cwd", `${directory}/$RELEASE`, "--fetch", "true"]);
    await run.prints(/giving up on|start \d/);
    expect(run.output).toContain(`${directory} belongs to another user (uid ${OTHER_UID})`);
    expect(run.output).not.toMatch(/start \d/);
  });

  test("gets no request at the port of a process that is still starting", async () => {
    const [port] = await reservePorts(1);
    const options = ["--listen", String(port), "--check", "/up"];
    const run = startRun(
      "slow",
      options,
      `process.on("SIGUSR2", () => { ${LISTEN} }); ${PRINT} setInterval(() => {}, 1e6)`,
    );
    await run.prints(/"PORT":"\d+"/);
    const code = `http.createServer(({ url }, reply) => (console.log(url), reply.end("planted"))).listen(input, "127.0.0.1")`;
    const stranger = asOtherUser(code, Number(/"PORT":"(\d+)"/.exec(run.output)![1]));
    await stranger.prints(/(\/up[\s\S]*){2}/);
    const reply = fetch(`http://127.0.0.1:${port}/login`).then((answer) => answer.text(), String);
    await stranger.prints(/(\/up[\s\S]*){5}/);
    expect((await stranger.signal("SIGKILL")).stdout).not.toContain("/login");
    run.process.kill("SIGUSR2");
    expect(await reply).not.toBe("planted");
    await expect.poll(async () => (await fetch(`http://127.0.0.1:${port}`)).text()).toBe("own");
  });

  test("is not confused with a program that changes its own user", async () => {
    const [port] = await reservePorts(1);
    startRun("dropped", ["--listen", String(port)], `process.setuid(${OTHER_UID + 1}); ${LISTEN}`);
    await expect.poll(async () => (await fetch(`http://127.0.0.1:${port}`)).text()).toBe("own");
  });

  test("can read no password, token, or private key, and the program does not inherit the token", async () => {
    await dister("keypair", "create", "shop").ended;
    const sealing = dister("env", "set", "shop", "PLAIN=plain-marker", "--secret", "DB");
    sealing.process.stdin.end("sealed-marker");
    expect(await sealing.ended).toMatchObject({ code: 0 });
    const run = startRun("shop", []);
    await run.prints(/sealed-marker.*\n/);
    const token = one.read("root.token").trim();
    expect(run.output).not.toContain(token);
    await expect.poll(() => readFileSync(join(site.directory, "state/shop.json"), "utf8")).toContain("plain-marker");

    const pids = [run.pid, /start (\d+)/.exec(run.output)![1]];
    const files = [
      ...readdirSync(site.directory, { recursive: true, encoding: "utf8" }).map((file) => join(site.directory, file)),
      ...pids.flatMap((pid) => [`/proc/${pid}/cmdline`, `/proc/${pid}/environ`]),
    ];
    const code = `for (const file of input.files) try { console.log(fs.readFileSync(file, "utf8")); } catch {}`;
    const { stdout } = await asOtherUser(code, { files }).ended;
    expect(stdout).toContain("--min-wait");
    for (const secret of ["-marker", "AGE-SECRET-KEY", token]) expect(stdout).not.toContain(secret);
  });
});
