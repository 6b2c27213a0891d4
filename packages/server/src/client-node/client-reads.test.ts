import { DisterError, type LogId, type Service, STATUS } from "@dister/types";
import { beforeEach, describe, expect, it } from "vitest";
import { serviceOf } from "../../test/service-of.ts";
import type { ServiceReply } from "../peers/client-messages.ts";
import { ClientReads } from "./client-reads.ts";
import { KeyCache } from "./key-cache.ts";
import { Registry } from "./registry.ts";
import type { Servers } from "./servers.ts";

function web(mode: "active" | "draining", modifyIndex: number): Service {
  const node = [{ id: "a", host: "h", port: 1 }];
  return serviceOf({ name: "web", type: "tcp", node }, { status: STATUS.alive, checked: true, mode, modifyIndex });
}

/** Reads of services do not use it. */
const NO_FORWARDER = { read: () => expect.fail("unexpected request") };

/** A client node that is complete up to a log id, and a server with a delayed answer. */
class Bench {
  readonly follower: {
    throughLogId: LogId;
    following: string | null;
    ageMs: number;
    isFresh: boolean;
    reach(): Promise<void>;
  };
  readonly registry = new Registry();
  readonly answer = Promise.withResolvers<ServiceReply>();
  readonly reads: ClientReads;

  constructor(throughLogId: LogId) {
    this.follower = { throughLogId, following: "server", ageMs: 3, isFresh: true, reach: async () => undefined };
    this.registry.load([web("active", 1)]);
    const servers = { holdMs: 1_000, ask: () => this.answer.promise } as Partial<Servers> as Servers;
    const tally = { hit: () => undefined, miss: () => undefined };
    const { follower, registry } = this;
    this.reads = new ClientReads({
      forwarder: NO_FORWARDER,
      servers,
      follower,
      cache: new KeyCache(0),
      registry,
      tally,
    });
    // The node has written: until it receives that change, reads go to a server.
    this.reads.answered(20_000);
  }

  receive(service: Service, throughLogId: LogId): void {
    this.registry.load([service]);
    this.follower.throughLogId = throughLogId;
  }
}

describe("ClientReads with a delayed answer of a server", () => {
  const modeOf = async (read: Promise<{ value: Service | undefined }>) => (await read).value?.node[0]?.mode;

  it("a local read returns newer changes that arrived during the call", async () => {
    const bench = new Bench(10_000);
    const read = bench.reads.service("web", "local");
    bench.receive(web("draining", 3), 30_000);
    bench.answer.resolve({ service: web("active", 1), logId: 20_000 });
    expect(await modeOf(read)).toBe("draining");
    expect((await read).logId).toBe(30_000);
  });

  it("a local read of a large service waits for the changes, and reads it from a server only if they are late", async () => {
    const node = Array.from({ length: 101 }, (_, at) => ({ host: "h", port: at + 1 }));
    for (const [reachedLogId, mode] of [
      [20_000, "maintenance"],
      [15_000, "draining"],
    ] as const) {
      const bench = new Bench(10_000);
      bench.registry.load([serviceOf({ name: "web", type: "tcp", node })]);
      bench.follower.reach = async () =>
        bench.receive(serviceOf({ name: "web", type: "tcp", node }, { mode: "maintenance" }), reachedLogId);
      bench.answer.resolve({ service: web("draining", 3), logId: 30_000 });
      expect(await modeOf(bench.reads.service("web", "local"))).toBe(mode);
    }
  });

  it("a read returns the server's answer if that is newer or the read is linearizable", async () => {
    for (const [consistency, receivedLogId] of [
      ["local", 15_000],
      ["linearizable", 90_000],
    ] as const) {
      const bench = new Bench(10_000);
      const read = bench.reads.service("web", consistency);
      bench.receive(web("active", 1), receivedLogId);
      bench.answer.resolve({ service: web("draining", 3), logId: 30_000 });
      expect(await modeOf(read)).toBe("draining");
    }
  });
});

const named = (id: string): Service => serviceOf({ name: "web", type: "tcp", node: [{ id, host: "h", port: 1 }] });
const LOCAL = named("kept");
const REMOTE = named("asked");

describe("ClientReads of services", () => {
  let follower: {
    throughLogId: number;
    following: string | null;
    ageMs: number | null;
    isFresh: boolean;
    reach(): Promise<void>;
  };
  let server: () => Promise<unknown>;
  let reads: ClientReads;

  beforeEach(() => {
    follower = { throughLogId: 10, following: "S", ageMs: 5, isFresh: true, reach: () => expect.unreachable() };
    server = () => Promise.resolve({ service: REMOTE, logId: 20 });
    const registry = new Registry();
    registry.load([LOCAL]);
    reads = new ClientReads({
      forwarder: NO_FORWARDER,
      servers: { ask: async <_Q, A>(): Promise<A> => (await server()) as A, holdMs: 4_000 },
      follower,
      cache: new KeyCache(0),
      registry,
      tally: { hit: () => undefined, miss: () => undefined },
    });
  });

  it("a current registry answers a local read", async () => {
    expect(await reads.service("web", "local")).toEqual({ value: LOCAL, logId: 10 });
  });

  it("a server answers a local read while the registry may lack changes", async () => {
    follower.isFresh = false;
    expect(await reads.service("web", "local")).toEqual({ value: REMOTE, logId: 20 });
    follower.isFresh = true;
    reads.answered(30);
    expect(await reads.service("web", "local")).toEqual({ value: REMOTE, logId: 20 });
  });

  it("a read requires a server that has applied everything that this node has received, returned, and written", () => {
    expect(reads.minLogId).toBe(10);
    reads.answered(30);
    expect(reads.minLogId).toBe(30);
  });

  it("a local read is marked as stale if no server answers and the registry may lack changes", async () => {
    server = () => Promise.reject(new DisterError("DISTER_ERR_NO_SERVER", { reason: "no server answers" }));
    const old = { value: LOCAL, logId: 10, metadata: { stale: true, ageMs: 5, logid: 10 } };
    reads.answered(30);
    expect(await reads.service("web", "local")).toEqual(old);
    follower.isFresh = false;
    expect(await reads.service("web", "local")).toEqual(old);
    follower.following = null;
    expect(await reads.service("web", "local")).toEqual(old);
  });
});
