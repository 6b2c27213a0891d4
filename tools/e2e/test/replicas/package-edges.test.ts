// Walks the list of docs/internals/package-edges.md with real files, sockets, and loggers. The replica's part is in its own package.

import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { diskStorage, openLog } from "@dister/log";
import { type ReplicaOptions, startReplica } from "@dister/raft";
import { encodeCommand, openStore } from "@dister/store";
import { reservePorts } from "@dister/testing/internal";
import { type Logger, NO_LOGGER } from "@dister/types";
import { TcpPeers, type TcpPeersOptions, tcpNetwork } from "@dister/wire";
import { pino } from "pino";
import { describe, expect, onTestFinished, test, vi } from "vitest";

const [A, B] = ["00000000000000AA", "00000000000000BB"];
const SET = { index: 1, payload: encodeCommand({ command: { type: "kvSet", pairs: [["a", "1"]] } }) };

function fail(): never {
  throw new Error("a bug of the user");
}

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "dister-edges-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Disposes of a resource when the test has ended. */
async function using<T extends AsyncDisposable>(opening: Promise<T>): Promise<T> {
  const resource = await opening;
  onTestFinished(async () => resource[Symbol.asyncDispose]());
  return resource;
}

const memoryStore = (logger: Logger = NO_LOGGER) => using(openStore({ path: ":memory:", logger }));

/** Returns a function that calls a server, which answers in upper case. */
async function connected(options: Partial<TcpPeersOptions>, logger: Logger = NO_LOGGER) {
  const components = { logger };
  const server = await using(TcpPeers.listen({ self: { id: B }, secret: "right", ...options, ...components }));
  const caller = await using(TcpPeers.listen({ self: { id: A }, secret: "right", ...components }));
  server.serve("shout", (_from, body) => Buffer.from(body.toString().toUpperCase()));
  return (body: Uint8Array = Buffer.from("hi")) => {
    caller.setPeer(B, { host: "127.0.0.1", ports: server.ports() });
    return caller.call(B, "shout", body).then(String, (error: Error) => error.message);
  };
}

async function replicaOptions(secret = "right"): Promise<ReplicaOptions<unknown>> {
  const [port] = await reservePorts(1);
  const address = `127.0.0.1:${port}`;
  const stateMachine = { appliedIndex: "in-memory", apply: String, snapshot: () => "", restore: String } as const;
  const storage = diskStorage(newDirectory(), { preallocateBytes: 0 });
  return { address, bootstrap: [address], storage, network: tcpNetwork({ secret }), stateMachine, logger: NO_LOGGER };
}

describe("bytes", () => {
  test("of a log are copied in both directions, and are Buffers from the cache and from the disk", async () => {
    const options = { directory: newDirectory(), preallocateBytes: 0 };
    const log = await openLog(options);
    const payload = new TextEncoder().encode("hi");
    const appended = log.append({ entries: [{ index: 1, payload }] });
    payload.fill(0);
    log.read(1)[0]!.payload.fill(0);
    await appended;
    expect(log.read(1)[0]!.payload.toString()).toBe("hi");
    await log[Symbol.asyncDispose]();
    expect((await using(openLog(options))).read(1)[0]!.payload.toString()).toBe("hi");
  });

  test("of a secret, and of a call that waits for its connection, can be reused at once", async () => {
    const secret = Buffer.from("right");
    const call = await connected({ secret });
    secret.fill(0);
    let answer: string;
    do {
      const body = Buffer.from("hi");
      const called = call(body);
      body.fill(0);
      answer = await called;
    } while (answer.endsWith("there is no connection"));
    expect(answer).toBe("HI");
  });

  test.each(["a file", "memory"])("of a snapshot for a store in %s can be reused at once", async (place) => {
    const source = await memoryStore();
    await source.apply([SET]);
    const path = place === "memory" ? ":memory:" : join(newDirectory(), "state.db");
    const target = await using(openStore({ path }));
    const { position, membership, chunks } = await source.snapshot();
    const sink = await target.restore(position, membership);
    for await (const chunk of chunks) {
      const bytes = Buffer.from(chunk);
      const written = sink.write(bytes);
      bytes.fill(0);
      await written;
    }
    await sink.commit();
    expect(target.kv("a")?.value).toBe("1");
  });
});

/** Each of these lets a function of the user throw, and shows that the work goes on. */
const THROWING: Record<string, (logger: Logger) => Promise<void>> = {
  "onInfo of wire": async (logger) => {
    const call = await connected({ onInfo: fail }, logger);
    await expect.poll(() => call()).toBe("HI");
  },
  "self of wire": async (logger) => {
    const self = vi.fn(() => ({ id: B }));
    const call = await connected({ self }, logger);
    self.mockImplementation(fail);
    await expect.poll(() => call()).toBe("HI");
  },
  "onChange of a store": (logger) => applyWithListener("onChange", logger),
  "onCommands of a store": (logger) => applyWithListener("onCommands", logger),
};

async function applyWithListener(name: "onChange" | "onCommands", logger: Logger): Promise<void> {
  const store = await memoryStore(logger);
  store[name](fail);
  await store.apply([SET]);
  expect(store.kv("a")?.value).toBe("1");
}

describe.each(Object.entries(THROWING))("an exception in %s", (_name, run) => {
  test("reaches pino with its stack", async () => {
    const lines: unknown[] = [];
    await run(pino({ level: "error" }, { write: (line) => void lines.push(JSON.parse(line)) }).child({ app: "shop" }));
    expect(lines[0]).toMatchObject({ app: "shop", err: { stack: expect.stringContaining("a bug of the user") } });
  });

  test("reaches the console", async () => {
    const error = vi.spyOn(console, "error").mockImplementation(() => {});
    onTestFinished(() => error.mockRestore());
    await run(console);
    expect(error).toHaveBeenCalledWith(expect.any(String), expect.objectContaining({ error: expect.any(Error) }));
  });

  test("disturbs nothing if the logger throws too", async () => {
    const warning = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => warning.mockRestore());
    await run({ ...NO_LOGGER, error: fail });
    expect(warning).toHaveBeenCalled();
  });
});

describe("a wrong secret is named by", () => {
  test("a call", async () => {
    const call = await connected({ secret: "wrong" });
    await expect.poll(() => call()).toContain("secret");
  });

  test("addMember, and by the status of a replica that bootstraps", async () => {
    const first = await using(startReplica(await replicaOptions()));
    const options = await replicaOptions("wrong");
    const second = await using(startReplica({ ...options, bootstrap: [first.address, options.address] }));
    await expect(first.addMember(second.address)).rejects.toThrow("secret");
    await expect.poll(() => second.status().waitingFor).toContain("secret");
  });
});

test("a replica refuses a used port, a used directory, another address, and an emptied log, and leaves nothing open", async () => {
  const [options, other] = [await replicaOptions(), await replicaOptions()];
  const first = await startReplica(options);
  await expect(startReplica({ ...other, address: options.address })).rejects.toThrow("the port is free");
  await expect(startReplica({ ...options, address: other.address })).rejects.toThrow("is in use");
  await first.close();
  await expect(startReplica({ ...options, address: other.address })).rejects.toThrow(
    `belongs to the replica at ${options.address}`,
  );
  const log = join(options.storage.directory, "log");
  for (const name of readdirSync(log)) rmSync(join(log, name));
  await expect(startReplica(options)).rejects.toThrow("including the votes");
  await using(startReplica(other));
});

test("a replica refuses a name that resolves to loopback, unless the name is localhost or host is set", async () => {
  const [options, other] = [await replicaOptions(), await replicaOptions()];
  // To Node.js, 127.1 is a name. The system resolves it without a hosts file.
  const address = options.address.replace("127.0.0.1", "127.1");
  await expect(startReplica({ ...options, address })).rejects.toThrow(
    /127\.1 resolves to 127\.0\.0\.1.*host of tcpNetwork/,
  );
  const network = tcpNetwork({ secret: "right", host: "127.0.0.1" });
  await using(startReplica({ ...options, address, network }));
  await using(startReplica({ ...other, address: other.address.replace("127.0.0.1", "localhost") }));
});

test.each([".", "log"])("a replica stops when %j in its directory is deleted", { tags: "slow" }, async (path) => {
  const directory = join(newDirectory(), "data");
  const replica = await using(startReplica({ ...(await replicaOptions()), storage: diskStorage(directory) }));
  await replica.propose("hi");
  const failed = once(replica, "error");
  rmSync(join(directory, path), { recursive: true });
  expect(await failed).toMatchObject([{ code: "DISTER_ERR_DISK" }]);
  await expect(replica.propose("lost")).rejects.toThrow();
});
