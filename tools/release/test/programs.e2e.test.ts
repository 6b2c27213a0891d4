// The packages `dister` and `@dister/daemon` as a machine gets them: one tarball, installed by the line of the guide.

import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child, eventually, reservePorts, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished } from "vitest";
import { freeBase } from "../../../apps/cli/test/free-base.ts";
import { run } from "../src/run.ts";
import { ROOT } from "../src/staged.ts";

const textOf = (path: string): string => readFileSync(join(ROOT, path), "utf8");
const [installLine, daemonInstallLine] = textOf("docs/guides/install.md").match(/^npm install --global .*$/gm)!;
const { version } = JSON.parse(textOf("apps/cli/package.json")) as { version: string };

const work = mkdtempSync(join(tmpdir(), "dister-programs-"));
afterAll(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
const { tarballDirectory } = inject("released");

/** Installs the package below a new prefix, and returns that directory. */
async function install(): Promise<string> {
  const prefix = mkdtempSync(join(work, "prefix-"));
  await run("sh", ["-c", `${installLine} --prefix="${prefix}" --offline --cache="${prefix}/cache"`], tarballDirectory);
  return prefix;
}

const prefix = await install();
const DISTER = join(prefix, "bin/dister");

it("the line of the guide, which the image also runs, installs one package with both programs", async () => {
  expect(textOf("examples/operations/Containerfile")).toContain(installLine);
  const manifests = readdirSync(join(prefix, "lib/node_modules"), { recursive: true, encoding: "utf8" });
  expect(manifests.filter((file) => file.endsWith("package.json"))).toEqual([
    "dister/package.json",
    "dister/bin/package.json",
  ]);
  const printed = ["dister", "disterd"].map((program) => run(join(prefix, "bin", program), ["--version"], work));
  expect(await Promise.all(printed)).toEqual([`${version}\n`, `disterd ${version}\n`]);
  expect(textOf("CHANGELOG.md")).toContain(`\n## ${version}\n`);
});

it("the package lists the libraries that it contains, each with the text of a permissive license", () => {
  const read = (file: string) => readFileSync(join(prefix, "lib/node_modules/dister/dist", file), "utf8");
  const { bomFormat, components } = JSON.parse(read("sbom.cdx.json")) as {
    bomFormat: string;
    components: { name: string; version: string; purl: string; licenses: [{ expression: string }] }[];
  };
  const sections = ["LICENSES.txt", "page/LICENSES.txt"].flatMap((file) =>
    read(file)
      .split(/^-{80}\n/m)
      .slice(1),
  );
  const titles = components.map(({ name, version, licenses }) => `${name} ${version} (${licenses[0].expression})`);
  expect(bomFormat).toBe("CycloneDX");
  expect(components.map(({ name }) => name)).toEqual(expect.arrayContaining(["better-sqlite3", "pg", "preact"]));
  expect(new Set(sections.map((section) => section.split("\n", 1)[0]))).toEqual(new Set(titles));
  expect(titles.filter((title) => !/\((MIT|ISC|0BSD|BSD-[23]-Clause|Apache-2\.0)\)$/.test(title))).toEqual([]);
  expect(sections.filter((section) => !/permission|redistribution|apache license/i.test(section))).toEqual([]);
});

it("@dister/daemon starts a node by itself, from its tarball alone and in a clone", async () => {
  const daemonPrefix = mkdtempSync(join(work, "daemon-"));
  await run(
    "sh",
    ["-c", `${daemonInstallLine} --prefix="${daemonPrefix}" --prefer-offline --no-audit`],
    tarballDirectory,
  );
  expect(readdirSync(join(daemonPrefix, "bin"))).toEqual(["disterd"]);
  for (const program of [join(daemonPrefix, "bin/disterd"), join(ROOT, "apps/daemon/bin/disterd.js")]) {
    const [raft, repl, api] = await reservePorts(3);
    const ports = [`--RaftPort=${raft}`, `--ReplPort=${repl}`, `--ApiPort=${api}`];
    const alone = [
      "--MinNode=1",
      "--Ip=127.0.0.1",
      "--Listen=127.0.0.1",
      `--SavePath=${mkdtempSync(join(work, "data-"))}`,
    ];
    const node = start([program, ...alone, ...ports], { PATH: process.env["PATH"]! });
    const env = { DISTER_URL: `http://127.0.0.1:${api}` };
    await until(
      async () => (await fetch(`${env.DISTER_URL}/health/ready`).catch(() => {}))?.ok === true,
      () => node.output,
    );
    await run(DISTER, ["kv", "put", "color", "blue"], work, env);
    expect(await run(DISTER, ["kv", "get", "color"], work, env)).toBe("blue\n");
    expect((await fetch(`${env.DISTER_URL}/ui/`)).status).toBe(200);
    expect((await node.signal("SIGTERM")).code).toBe(0);
  }
});

it.for([
  ["cli/bin/dister.js", 2],
  ["cli/bin/disterd.js", 78],
  ["daemon/bin/disterd.js", 78],
] as const)("on an older Node.js, %s prints one line, and exits with %i", async ([script, code]) => {
  // Without the bundle beside it, the script fails if it loads the bundle first, which such a Node.js could not parse.
  const alone = join(mkdtempSync(join(work, "alone-")), "script.cjs");
  copyFileSync(join(ROOT, "apps", script), alone);
  const older = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "25.9.0" })';
  const ended = await new Child([process.execPath, "--import", older, alone]).ended;
  expect(ended).toMatchObject({
    code,
    stdout: "",
    stderr: expect.stringMatching(/^.* needs Node\.js 26 or newer.*\n$/),
  });
});

describe.runIf(process.platform === "linux")("with a glibc that is too old for SQLite", () => {
  const LINE = /this machine cannot load SQLite, which needs glibc 2\.34 or newer.*GLIBC_9\.34' not found.*\n/;
  let bin: string;
  beforeAll(async () => {
    const old = await install();
    bin = join(old, "bin");
    // The system's loader refuses an addon that asks for a version from the future.
    const addon = join(old, `lib/node_modules/dister/dist/sqlite/linux-${process.arch}.node`);
    writeFileSync(addon, readFileSync(addon, "latin1").replaceAll("GLIBC_2.34", "GLIBC_9.34"), "latin1");
  });

  it.for(["--MinNode=1", "--Role=client", "--version", "reset"])(
    "disterd %s prints one line, exits with 78, and writes no file",
    async (argument) => {
      const cwd = mkdtempSync(join(work, "empty-"));
      const { code, stdout, stderr } = await new Child([join(bin, "disterd"), argument], { cwd }).ended;
      expect({ code, stdout, files: readdirSync(cwd) }).toEqual({ code: 78, stdout: "", files: [] });
      expect(stderr).toMatch(new RegExp(`^disterd: ${LINE.source}$`));
    },
  );

  it("dister up fails with that line", async () => {
    const up = [join(bin, "dister"), "up", `--base-port=${await freeBase()}`];
    const { code, stdout, stderr } = await new Child(up, { cwd: mkdtempSync(join(work, "up-")) }).ended;
    expect(code).toBe(1);
    expect(stdout + stderr).toMatch(LINE);
  });
});

/** Creates a secured cluster of one stopped node, and returns what is needed to start it and to call it. */
async function stoppedNode() {
  const directory = mkdtempSync(join(work, "node-"));
  const base = await freeBase();
  const init = [DISTER, "init", "--dir", directory, "--name=one", "--address=127.0.0.1", `--base-port=${base}`];
  const { stdout, stderr } = await new Child(init, { env: { PATH: process.env["PATH"]! } }).ended;
  const pid = Number(/started process (\d+)/.exec(stdout + stderr)![1]);
  process.kill(pid, "SIGTERM");
  await eventually(() => expect(readFileSync(join(directory, "disterd.log"), "utf8")).toContain('"msg":"stopped"'));
  const variables = [...stdout.matchAll(/(DISTER_\w+)=(\S+)/g)].map(([, name, value]) => [name!, value!]);
  const env = { PATH: process.env["PATH"]!, HOME: directory, ...Object.fromEntries(variables) };
  return { directory, env: env as Record<string, string>, config: join(directory, "dister.json") };
}

function start(command: readonly string[], env: Readonly<Record<string, string>>): Child {
  const child = new Child(command, { cwd: work, env });
  onTestFinished(async () => void (await child.signal("SIGTERM")));
  return child;
}

it("reading a key from a secured node loads neither zod, nor the fetch of Node.js, nor a format of numbers", async () => {
  const { env, config } = await stoppedNode();
  start([join(prefix, "bin/disterd"), "--cfg", config], env);
  await eventually(() => run(DISTER, ["kv", "put", "color", "blue"], work, env));
  const report = `process.on("exit", () => console.log([...Object.keys(globalThis), ...process.moduleLoadList].join()));
    Intl.NumberFormat = class extends Intl.NumberFormat { used = (globalThis.numberFormat = true); };`;
  writeFileSync(join(work, "report.cjs"), report);
  const loadedBy = (...args: string[]) => run(process.execPath, ["--require=./report.cjs", DISTER, ...args], work, env);
  const printed = await loadedBy("kv", "get", "color");
  expect(printed).toMatch(/^blue\n/);
  expect(printed.match(/zod|undici|numberFormat/g)).toBeNull();
  // The report does show zod where a command needs it.
  expect(await loadedBy("snapshot", "save", "backup.dister")).toContain("zod");
});

// `import { z }` and any value of `z.core` make the bundler keep all of zod, whose translations have 300 KB.
it.each(["dister.cjs", "disterd.cjs"])("%s has the messages of zod only in English", (bundle) => {
  const text = readFileSync(join(prefix, "lib/node_modules/dister/dist", bundle), "utf8");
  expect(["Invalid input", "Ongeldige invoer"].filter((message) => text.includes(message))).toEqual(["Invalid input"]);
});

it("a running node and a running dister run can use all their parts after npm has removed their package", async () => {
  const { env: nodeEnv, config } = await stoppedNode();
  const env = { ...nodeEnv, DISTER_KEYPAIR_DIR: join(work, "keypairs") };
  const dister = (...args: string[]) => run(DISTER, args, work, env);
  const removed = await install();
  const parts = readdirSync(join(removed, "lib/node_modules/dister/dist")).filter((file) => file.startsWith("part-"));
  const node = start([join(removed, "bin/disterd"), "--cfg", config], env);
  await eventually(() => dister("keypair", "create", "shop"));
  await dister("env", "set", "shop", "COLOR=blue");
  const program = ["--protocol=none", "--", "sh", "-c", 'echo "password: $PASSWORD" > seen; exec sleep 600'];
  start([join(removed, "bin/dister"), "run", "shop", ...program], env);
  await until(async () => (await dister("ps").catch(() => "")).includes("passing"));
  await run("npm", ["uninstall", "--global", `--prefix=${removed}`, "--offline", "dister"], work);

  // A driver that is loaded gets as far as the closed port.
  const checkDatabase = async (type: string): Promise<void> => {
    const instance = { host: "127.0.0.1", port: 1, checks: [{ type, user: "probe", intervalMs: 100 }] };
    writeFileSync(join(work, `${type}.json`), JSON.stringify([{ name: type, instances: [instance] }]));
    await dister("service", "add", `${type}.json`);
    await expect.poll(() => dister("service", "checks", type).catch(String)).toMatch(/refused/i);
  };
  const uses: Record<string, () => Promise<unknown>> = {
    "part-age-encryption.cjs": async () => {
      await run("sh", ["-c", `echo tiger | ${DISTER} env set shop --secret PASSWORD --soak 6s`], work, env);
      expect(readFileSync(join(work, "seen"), "utf8")).toBe("password: tiger\n");
    },
    "part-mysql2.cjs": () => checkDatabase("mysql"),
    "part-pg.cjs": () => checkDatabase("pgsql"),
    "part-signing.cjs": () => dister("cert", "rotate"),
    // A purge writes a new database, with a new thread.
    "part-store-worker.cjs": () => dister("env", "purge", "shop"),
  };
  expect(Object.keys(uses)).toEqual(parts);
  for (const use of Object.values(uses)) await use();
  expect(node.output).not.toMatch(/"level":"error"(?!.*"log write stalled")/);
  expect((await node.signal("SIGTERM")).code).toBe(0);
});
