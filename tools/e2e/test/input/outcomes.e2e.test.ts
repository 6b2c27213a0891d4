// No command reports a success that it has not had, or waits without saying for what. The tests share one cluster, and take it
// apart in order. Most commands run in this process, because starting some hundred programs would take minutes.
import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { connect } from "@dister/client";
import { reservePort, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { run } from "../../../../apps/cli/src/index.ts";
import { buildProgram } from "../../../../apps/cli/src/program.ts";
import { Capture } from "../../../../apps/cli/test/capture.ts";
import { freeBase } from "../../../../apps/cli/test/free-base.ts";
import { commandsOf, noSession } from "../../../../apps/cli/test/no-session.ts";
import { COMMANDS } from "../../../../apps/daemon/src/config/command-line.ts";
import { DaemonCluster } from "../../../../apps/daemon/test/daemons.ts";
import { start } from "../programs.ts";
import { DAEMON_CASES, FILES, OTHERS, ROWS, type Row } from "./outcome-rows.ts";
import { PROGRAMS } from "./stage.ts";

const cluster = await DaemonCluster.start(3);
const closed = await reservePort();
const basePort = await freeBase();
const anonymous = connect({ urls: cluster.url(0) });
const env = { DISTER_URL: cluster.url(0), DISTER_TOKEN: (await anonymous.tokens.bootstrap()).secret };
const client = connect({ urls: env.DISTER_URL, token: env.DISTER_TOKEN });
const formerDirectory = process.cwd();

beforeAll(async () => {
  process.chdir(cluster.directory);
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(cluster.directory, name), text);
  await client.kv.set("a", "1");
  await client.services.register({ name: "web", instances: [{ id: "a", host: "127.0.0.1", port: 1, checks: [] }] });
  await client.lock("held", { value: "me" });
  expect(await dister("snapshot save backup")).toMatchObject({ code: 0 });
});

afterAll(async () => {
  process.chdir(formerDirectory);
  await Promise.all([anonymous.close(), client.close(), cluster.close()]);
  closed.release();
});

interface RunOptions {
  readonly io?: Capture;
  /** The command gets SIGINT once it has said this on standard error. */
  readonly until?: RegExp | undefined;
}

async function dister(line: string, { io = new Capture(env), until: pattern }: RunOptions = {}) {
  const ended = run(line.split(" ").filter(Boolean), io);
  if (pattern !== undefined) {
    await until(
      () => pattern.test(io.err),
      () => `${pattern} from dister ${line}, which has said: ${io.err}`,
    );
    io.signal();
  }
  return { code: await ended, output: io.out + io.err };
}

async function shell(line: string) {
  const programs = Object.entries(PROGRAMS).map(([name, words]) => `${name}() { "${words.join('" "')}" "$@"; }`);
  const variables = {
    ...env,
    CLOSED_PORT: String(closed.port),
    BASE_PORT: String(basePort),
    RUNNING: join(cluster.directory, "node1.json"),
  };
  const child = start(["sh", "-c", [...programs, line].join("\n")], { env: variables });
  return { code: (await child.ended).code, output: child.output };
}

function terminal(): Capture {
  const io = new Capture(env);
  Object.assign(io.stderr, { isTTY: true });
  return io;
}

/** Makes the correct call of each chosen command, and expects that it fails with a message, or says that it is waiting. */
async function expectNoSuccess(isChosen: (row: Row) => boolean): Promise<void> {
  const rows = Object.entries(ROWS).filter(([, row]) => row.call !== undefined && isChosen(row));
  const outcomes = rows.map(async ([name, { call, waits }]) => {
    const { code, output } = await dister(`--timeout 500ms ${name} ${call}`, { until: waits });
    return (code === 0 && waits === undefined) || output === "" ? [`${name}: exit ${code}, ${output}`] : [];
  });
  expect((await Promise.all(outcomes)).flat()).toEqual([]);
}

test("every command has a row", () => {
  const names = commandsOf(buildProgram(noSession, () => {})).map(([name]) => name);
  expect(Object.keys(ROWS).sort()).toEqual(names.filter((name) => !OTHERS.includes(name.split(" ")[0]!)).sort());
  expect(Object.keys(DAEMON_CASES).sort()).toEqual(["", ...Object.keys(COMMANDS)].sort());
  expect(Object.values(ROWS).filter(({ call, cases = [] }) => call === undefined && cases.length === 0)).toEqual([]);
});

describe.runIf(process.platform === "linux")("with nothing to act on, or a full disk", () => {
  const cases = [...Object.values(ROWS).flatMap((row) => row.cases ?? []), ...Object.values(DAEMON_CASES).flat()];
  test.concurrent.for(cases)("`%s` exits with %i, and says why", async ([line, code, says], { expect }) => {
    const outcome = await (/\bdisterd? /.test(line) ? shell(line) : dister(line));
    expect(outcome).toEqual({ code, output: expect.stringMatching(says) });
  });
});

test("without the right, every command exits with 9", async () => {
  const { secret } = await client.tokens.create({ name: "weak", rules: ["kv:read other/"] });
  for (const [name, { call, isOpen }] of Object.entries(ROWS)) {
    if (call === undefined || isOpen) continue;
    const outcome = await dister(`${name} ${call}`, { io: new Capture({ ...env, DISTER_TOKEN: secret }) });
    expect.soft(outcome, name).toEqual({ code: 9, output: expect.stringContaining("permission denied") });
  }
});

test.for<[string, RegExp]>([
  ["lock held -- true", /^waiting for the lock 'held', which is held by me with the fencing token \d+\n/],
  ["watch --service typo", /nothing matches yet/],
])("`%s` says what it is waiting for", async ([line, says]) => {
  expect((await dister(line, { until: says })).output).toMatch(says);
});

test.for(["txn", "kv import", "kv put blank -"])("`%s` says that it is reading a terminal", async (line) => {
  const io = new Capture(env);
  io.stdin = Object.assign(Readable.from([]), { isTTY: true });
  expect((await dister(line, { io })).output).toContain("reading standard input; end it with Ctrl-D");
});

test("leader transfer returns when the member is the leader", async () => {
  const next = (await cluster.leader()) === 1 ? "node3" : "node2";
  expect(await dister(`leader transfer ${next}`)).toEqual({ code: 0, output: `${next} is now the leader\n` });
  expect((await client.nodes.list()).find(({ raftRole }) => raftRole === "leader")?.name).toBe(next);
});

describe("with a paused follower", { concurrent: true }, () => {
  let name: string;
  beforeAll(async () => {
    const slot = cluster.slots[(await cluster.leader()) === 1 ? 2 : 1]!;
    ({ name } = slot);
    slot.daemon!.process.kill("SIGSTOP");
  });

  test("leader transfer to it fails", async ({ expect }) => {
    expect(await dister(`leader transfer ${name} --timeout 5s`, { io: terminal() })).toEqual({
      code: 1,
      output: expect.stringMatching(/waiting for node\d to become the leader.*has not become the leader/s),
    });
  });

  test.for(["service drain web a", "node drain node1", "node resume node1"])(
    "`%s` says what it is waiting for",
    async (line, { expect }) => {
      const { output } = await dister(`${line} --wait 5s --min-wait 3s`, { io: terminal() });
      expect(output).toContain("waiting for all nodes and callers to acknowledge the change, up to 5s");
    },
  );
});

test("without a majority, only the reads of one node succeed", async () => {
  await client.close();
  await Promise.all([cluster.kill(1), cluster.kill(2)]);
  await until(async () => (await anonymous.health()).leader === null);
  await expectNoSuccess(({ isLocal }) => !isLocal);
  for (const [name, { call, isLocal }] of Object.entries(ROWS)) {
    // No instance may be in use after the drains above.
    if (isLocal && !name.endsWith("balance"))
      expect.soft(await dister(`${name} ${call}`), name).toMatchObject({ code: 0 });
  }
});

test("with a paused node, no command succeeds, and a terminal shows the wait", async () => {
  cluster.slots[0]!.daemon!.process.kill("SIGSTOP");
  const [{ output }] = await Promise.all([
    dister("kv put a 1 --timeout 3s", { io: terminal() }),
    expectNoSuccess(() => true),
  ]);
  expect(output).toContain(`waiting for an answer from ${env.DISTER_URL}\n`);
});

test("a terminal also shows the wait for a node with TLS", async () => {
  const { publicKey } = generateKeyPairSync("ed25519");
  writeFileSync("node.pub", publicKey.export({ type: "spki", format: "pem" }));
  const io = terminal();
  io.env["DISTER_CA_FILE"] = "node.pub";
  expect((await dister("kv get a --timeout 3s", { io })).output).toContain("waiting for an answer from");
});

test("owner rm keeps the time limit of --timeout", async () => {
  expect((await dister("owner rm weak --timeout 100ms")).output).toContain("longer than 100 ms");
});

test("without a node, no command succeeds", async () => {
  await cluster.kill(0);
  await expectNoSuccess(() => true);
});
