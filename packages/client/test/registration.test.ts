import { once } from "node:events";
import { createServer, get, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import type { StopSteps } from "../src/connection/platform.ts";
import type { Platform, RegisterOptions } from "../src/index.ts";
import { type Received, scriptedClient, URLS } from "./scripted-platform.ts";

const TTL_MS = 3_000;
const PROPAGATION = { acknowledged: 2, pending: [] };
const CLOSED = { code: "DISTER_ERR_CLOSED" };

/** A client on a machine with the address 10.0.0.1. Its cluster grants everything, and numbers its leases from 1. */
function scenario(components: Partial<Platform> = {}, urls = URLS) {
  let leaseCount = 0;
  const machine = { address: "10.0.0.1", stopSteps: new Set<StopSteps>() };
  /** A test can replace the answer to an operation. */
  const answers: Record<string, (call: Received) => void> = {
    "lease.create": (call) => call.reply({ id: ++leaseCount }),
    "lease.get": (call) => call.reply({ instanceCount: 1 }),
    "instance.setMode": (call) => call.reply({ propagation: PROPAGATION }),
    "watch.state": (call) => call.reply({ events: [], logId: 1, next: null, cluster: "A" }),
    "watch.follow": () => {},
  };
  const errors: Error[] = [];
  const respond = (call: Received) => (answers[call.op!] ?? (() => call.reply({})))(call);
  const scripted = scriptedClient(
    respond,
    { urls, onError: (error) => void errors.push(error) },
    {
      localAddress: async () => machine.address,
      ownAddresses: () => [machine.address],
      onStopSignal(steps) {
        machine.stopSteps.add(steps);
        return () => void machine.stopSteps.delete(steps);
      },
      ...components,
    },
  );
  const { client, calls, pass } = scripted;
  let logId = 1;
  return {
    ...scripted,
    machine,
    answers,
    errors,
    register: (options: RegisterOptions = {}) => client.register("web", { port: 80 }, { ttlMs: TTL_MS, ...options }),
    /** The instances that the client has sent, each with the condition of its write. */
    writes: () => calls("instance.set").map(({ query, body }) => ({ ...(body as object), ifLease: query!["ifLease"] })),
    endedLeases: () => calls("lease.end").flatMap(({ query }) => query!["id"]),
    failOnce: (op: string, code: string, details: object = {}) => {
      answers[op] = (call) => {
        delete answers[op];
        call.fail(code, details);
      };
    },
    /** Sends an instance to the watch of the service. */
    publish: async (instance: { id: string; lease: number; inUse: boolean }) => {
      await pass();
      calls("watch.follow")[0]!.push(
        [{ type: "instance", name: "web", id: instance.id, instance, logId: ++logId }],
        logId,
      );
      await pass();
    },
  };
}

function httpServer() {
  const server = createServer();
  onTestFinished(() => server.close().closeAllConnections());
  return server;
}

describe("the start of a registration", () => {
  test("an instance is written once, with the machine's address, its check, and a lease", async () => {
    const { register, writes, pass } = scenario();
    const registration = await register({ check: "/health", tags: ["blue"] });
    const instance = { id: "10.0.0.1:80", host: "10.0.0.1", port: 80 };
    expect([registration.state, registration.instance]).toEqual(["registered", instance]);
    await pass(3 * TTL_MS);
    expect(writes()).toEqual([
      { ...instance, tags: ["blue"], checks: [{ type: "http", url: "/health", expect: "2xx" }], lease: 1 },
    ]);
  });

  test("workers that share a port have their own ids", async () => {
    const { instance } = await scenario({ clusterWorker: () => 2 }).register();
    expect(instance?.id).toBe("10.0.0.1:80-w2");
  });

  test("with a node at loopback, the address is that of the route to a member", async () => {
    const localAddress = async (to: string) => (to === "10.7.0.9" ? "10.7.0.1" : undefined);
    const { register, answers } = scenario({ localAddress }, ["http://127.0.0.1:2"]);
    answers["token.self"] = (call) => call.reply({ memberHost: "10.7.0.9" });
    expect((await register()).instance?.host).toBe("10.7.0.1");
  });

  test.each([{ host: "0.0.0.0" }, { weight: -1 }, { check: "health" }, { drainOnSignal: { minWaitMs: -1 } }])(
    "the options %j are refused before anything is sent",
    async (options) => {
      const { register, sockets } = scenario();
      await expect(register(options)).rejects.toMatchObject({ code: "DISTER_ERR_INVALID" });
      expect(sockets).toEqual([]);
    },
  );

  test("a refusal of the cluster is thrown, and leaves no lease behind", async () => {
    const { register, failOnce, endedLeases } = scenario();
    failOnce("instance.set", "DISTER_ERR_INVALID");
    await expect(register()).rejects.toMatchObject({ code: "DISTER_ERR_INVALID" });
    expect(endedLeases()).toEqual([1]);
  });

  test.each([
    ["refusing", 500],
    ["silent", 2_050],
  ] as const)("a program starts beside a %s cluster within %i ms, and registers later", async (fault, limitMs) => {
    const { register, pass, [fault]: failing } = scenario();
    for (const url of URLS) failing.add(url);
    const starting = register();
    await pass(limitMs);
    const registration = await starting;
    expect(registration.state).toBe("registering");
    failing.clear();
    await pass(15_000);
    expect(registration.state).toBe("registered");
  });

  test("a server is registered when it listens, and leaves when it closes", async () => {
    const { client, pass, errors, endedLeases } = scenario();
    const server = httpServer();
    const starting = client.register("web", server);
    await pass(2_050);
    const registration = await starting;
    expect(String(errors)).toContain("Call server.listen()");
    server.listen(0, "127.0.0.1");
    await registration.written();
    expect(registration.instance).toMatchObject({ host: "127.0.0.1", port: (server.address() as AddressInfo).port });
    await once(server.close(), "close");
    await pass();
    expect([registration.state, endedLeases()]).toEqual(["left", [1]]);
  });

  test("an instance is ready when it is in use itself, and not when its predecessor is", async () => {
    const { register, publish } = scenario();
    const onReady = vi.fn();
    void (await register({ id: "a" })).ready().then(onReady);
    await publish({ id: "a", lease: 99, inUse: true });
    await publish({ id: "a", lease: 1, inUse: false });
    expect(onReady).not.toHaveBeenCalled();
    await publish({ id: "a", lease: 1, inUse: true });
    expect(onReady).toHaveBeenCalled();
  });

  const checked = (type: string, state: string, output?: string) => ({
    state,
    checks: [{ type, state, observers: output === undefined ? [] : [{ state, output }] }],
  });

  test.each([
    ["its http check fails (status 404)", checked("http", "critical", "status 404")],
    ["its ttl check has no result", checked("ttl", "unknown")],
    ["an operator has set it, or its machine, to maintenance", { state: "maintenance", checks: [] }],
    ["a check of its machine does not pass", { state: "critical", machineChecks: "critical", checks: [] }],
  ])("a wait for readiness reports once that %s, and goes on", async (reason, results) => {
    const { register, answers, errors, publish, calls, pass } = scenario();
    answers["check.list"] = (call) => call.reply({ instances: [{ id: "a", inUse: false, ...results }] });
    const ready = (await register({ id: "a" })).ready();
    await pass(4_900);
    expect(errors).toEqual([]);
    await pass(5_200);
    const message = `the instance a of web is not ready: ${reason}. ready() keeps waiting`;
    expect(errors).toMatchObject([{ code: "DISTER_ERR_NO_HEALTHY_INSTANCE", message }]);
    await publish({ id: "a", lease: 1, inUse: true });
    await ready;
    await pass(10_000);
    expect(calls("check.list")).toHaveLength(2);
  });

  test("a process of dister run gets the instance of its supervisor, and can neither drain nor remove it", async () => {
    const instance = { id: "a", host: "10.0.0.1", port: 8080 };
    const { register, publish, writes, endedLeases, errors } = scenario({
      supervision: () => ({ service: "web", ...instance }),
    });
    const registration = await register();
    const lease = registration.written();
    await publish({ id: "other", lease: 6, inUse: true });
    await publish({ id: "a", lease: 7, inUse: true });
    expect([registration.instance, await lease]).toEqual([instance, 7]);
    await expect(registration.drain()).rejects.toThrow("drain() cannot stop the requests");
    await registration.leave();
    expect(String(errors)).toContain("leave() cannot stop the requests");
    expect([registration.state, writes(), endedLeases()]).toEqual(["registered", [], []]);
  });

  const supervised = () => scenario({ supervision: () => ({ service: "web", id: "a", host: "10.0.0.1", port: 8080 }) });

  test("a process of dister run can drain and leave after its stop signal, which follows a drain", async () => {
    const { register, machine, errors } = supervised();
    const registration = await register();
    for (const steps of machine.stopSteps) await steps.drain();
    expect(await registration.drain()).toMatchObject({ pending: [] });
    await registration.leave();
    expect([registration.state, errors]).toEqual(["draining", []]);
  });

  test("a process of dister run cannot set what decides which requests it gets", async () => {
    const { register } = supervised();
    for (const options of [{ tags: ["a"] }, { weight: 0 }, { meta: { zone: "a" } }])
      await expect(register(options)).rejects.toThrow(`cannot set the ${Object.keys(options)[0]}`);
    const registration = await register();
    expect(() => registration.setWeight(0)).toThrow("--weight");
    expect(() => registration.setMeta({})).toThrow("--tag");
  });
});

describe("a running registration", () => {
  test("a change during a write is written next, and an equal value is not written", async () => {
    const { register, answers, calls, writes, pass } = scenario();
    const registration = await register();
    answers["instance.set"] = () => delete answers["instance.set"];
    registration.setWeight(5);
    await pass();
    registration.setMeta({ zone: "a" });
    const written = registration.written().then(writes);
    calls("instance.set")[1]!.reply({});
    expect(await written).toMatchObject([{}, { weight: 5 }, { weight: 5, meta: { zone: "a" } }]);
    registration.setMeta({ zone: "a" });
    await pass(TTL_MS);
    expect(writes()).toHaveLength(3);
  });

  test("a lost lease is replaced at once, without taking the id from another process", async () => {
    const { register, failOnce, writes, pass } = scenario();
    await register();
    failOnce("lease.renewMany", "DISTER_ERR_LEASE_NOT_FOUND", { id: 1 });
    await pass(TTL_MS / 2);
    expect(writes()).toMatchObject([
      { lease: 1, ifLease: undefined },
      { lease: 2, ifLease: 1 },
    ]);
  });

  test("an instance whose id was taken reports the conflict, and returns when the id is free", async () => {
    const { register, answers, failOnce, errors, pass } = scenario();
    const registration = await register();
    answers["lease.get"] = (call) => call.reply({ instanceCount: 0 });
    failOnce("instance.set", "DISTER_ERR_CONFLICT");
    await pass(TTL_MS);
    expect([registration.state, errors]).toMatchObject(["registering", [{ code: "DISTER_ERR_CONFLICT" }]]);
    await pass(TTL_MS / 3);
    expect(registration.state).toBe("registered");
  });

  test("an instance moves to the new address of its machine at the next renewal", async () => {
    const { register, machine, writes, endedLeases, pass } = scenario();
    await register();
    machine.address = "10.0.0.2";
    await pass(TTL_MS / 2);
    expect(endedLeases()).toEqual([1]);
    expect(writes().at(-1)).toMatchObject({ id: "10.0.0.2:80", host: "10.0.0.2", lease: 2 });
  });

  test("an instance with an explicit host is removed while its machine lacks that address", async () => {
    const { register, machine, errors, endedLeases, pass } = scenario();
    const registration = await register({ host: "10.0.0.1" });
    const behindNat = await register({ host: "192.0.2.1" });
    machine.address = "10.0.0.2";
    await pass(TTL_MS);
    expect([registration.state, behindNat.state, endedLeases()]).toEqual(["registering", "registered", [1]]);
    expect(String(errors)).toContain("this machine has lost that address");
    machine.address = "10.0.0.1";
    await pass(TTL_MS);
    expect(registration.state).toBe("registered");
  });
});

describe("the end of a registration", () => {
  test("a drain returns the acknowledgments, ends the wait for readiness, and outlasts its lease", async () => {
    const { register, failOnce, writes, pass } = scenario();
    const registration = await register();
    const ready = registration.ready().catch((error) => error);
    expect(await registration.drain()).toEqual(PROPAGATION);
    expect(await ready).toMatchObject(CLOSED);
    failOnce("lease.renewMany", "DISTER_ERR_LEASE_NOT_FOUND", { id: 1 });
    await pass(TTL_MS);
    expect(writes().slice(1)).toMatchObject([1, 2].map((lease) => ({ lease, draining: true })));
  });

  test("a failed drain is repeated in the background", async () => {
    const { register, failOnce, writes, pass } = scenario();
    const registration = await register();
    failOnce("instance.set", "DISTER_ERR_INVALID");
    await expect(registration.drain()).rejects.toMatchObject({ code: "DISTER_ERR_INVALID" });
    await pass();
    expect(writes().slice(1)).toMatchObject([{ draining: true }, { draining: true }]);
  });

  test("a process whose successor has taken its id drains only its own lease, and reports no error", async () => {
    const { register, answers, calls, errors, endedLeases, pass } = scenario();
    const registration = await register();
    answers["instance.set"] = (call) => call.fail("DISTER_ERR_CONFLICT");
    expect(await registration.drain()).toEqual(PROPAGATION);
    await pass(TTL_MS);
    expect(calls("instance.setMode")).toMatchObject([{ body: { lease: 1 } }]);
    expect([endedLeases(), errors]).toEqual([[1], []]);
  });

  test("an instance that has left is never written again", async () => {
    const { register, machine, writes, endedLeases, pass } = scenario();
    const registration = await register({ drainOnSignal: true });
    await registration[Symbol.asyncDispose]();
    registration.setWeight(1);
    await registration.drain();
    await pass(TTL_MS);
    expect([writes().length, endedLeases(), machine.stopSteps.size]).toEqual([1, [1], 0]);
    await expect(registration.written()).rejects.toMatchObject(CLOSED);
    await expect(registration.ready()).rejects.toMatchObject(CLOSED);
  });

  test("a signal reports the callers that have not acknowledged the drain", async () => {
    const { register, answers, machine, errors } = scenario();
    const propagation = { acknowledged: 1, pending: ["shop at 10.0.0.2", "node3"], omitted: 2 };
    answers["instance.setMode"] = (call) => call.reply({ propagation });
    await register({ drainOnSignal: true });
    const [steps] = machine.stopSteps;
    await steps!.drain();
    expect(String(errors)).toContain("web stops before shop at 10.0.0.2 and 3 more acknowledged its drain");
  });

  test("a signal drains before the server closes, and open requests get until waitMs", async () => {
    const { client, machine, errors, pass } = scenario();
    const server = httpServer().listen(0, "127.0.0.1");
    const registration = await client.register("web", server, { drainOnSignal: { waitMs: 1_000 } });
    const open = async () => {
      const request = get({ ...registration.instance, agent: false });
      const outcome = once(request, "response").then(
        ([reply]) => reply.resume().statusCode,
        ({ code }) => code,
      );
      return { outcome, response: (await once(server, "request"))[1] as ServerResponse };
    };
    const [steps] = machine.stopSteps;
    await steps!.drain();
    expect(registration.state).toBe("draining");
    const [slow, stuck] = [await open(), await open()];
    const stopping = steps!.stop();
    await pass(950);
    expect([registration.state, server.listening]).toEqual(["left", false]);
    slow.response.end();
    expect(await slow.outcome).toBe(200);
    expect(errors).toEqual([]);
    await pass(50);
    await stopping;
    expect(await stuck.outcome).toBe("ECONNRESET");
    expect(String(errors)).toContain("still has open connections 1000 ms after it stopped listening");
  });
});
