import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { ServiceView } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";

let cluster: MemoryCluster;
let node: TestNode;
beforeAll(async () => {
  cluster = new MemoryCluster();
  node = (await cluster.bootstrap(1))[0]!;
});
afterAll(() => cluster.close());

type Data = Record<"id" | "changed" | "instanceCount", number>;

const post = async (path: string, body: unknown) => (await request<Data>(node, "POST", path, body)).body;
const put = async (path: string, body: unknown) => (await request<Data>(node, "PUT", path, body)).body;
const WRITTEN = { logId: expect.any(Number) };
const newLease = async (): Promise<number> => (await post("/api/v1/leases", { ttlMs: 600_000 })).id;
const read = async (name: string) => (await request<ServiceView>(node, "GET", `/api/v1/services/${name}`)).body;

describe.each(["/api/v1/batch/set-services?replace=true", "/api/v1/batch/set-services"])(
  "with registrations at %s",
  (path) => {
    let count = 0;
    function newService() {
      const name = `${path.length}-${++count}`;
      return {
        name,
        register: (fields: object) => post(path, [{ name, instances: [{ id: "a", checks: [], ...fields }] }]),
        setMode: async (mode: string, lease?: number) =>
          (await put(`/api/v1/services/${name}/instances/a/mode`, { mode, lease })).changed,
        state: async () => (await read(name)).instances[0]!.state,
      };
    }

    it("the drain of a process remains under its lease, and ends with a registration under another", async () => {
      const { register, setMode, state } = newService();
      const old = await newLease();
      await register({ lease: old });
      expect(await setMode("draining", old)).toBe(1);
      await register({ lease: old, weight: 5 });
      expect(await state()).toBe("draining");
      await register({ lease: await newLease() });
      expect(await state()).toBe("passing");
    });

    it("a drain by a process that does not own the instance changes nothing", async () => {
      const { register, setMode, state } = newService();
      const old = await newLease();
      expect(await setMode("draining", old)).toBe(0);
      await register({ lease: await newLease() });
      expect(await setMode("draining", old)).toBe(0);
      expect(await state()).toBe("passing");
    });

    it("a registration starts a drain in the same write, which an operator cannot end", async () => {
      const { name, register, setMode, state } = newService();
      const lease = await newLease();
      await register({ lease, draining: true });
      expect((await read(name)).instances).toMatchObject([{ lease, draining: true, state: "draining", inUse: false }]);
      const resumed = await put(`/api/v1/services/${name}/instances/a/mode`, { mode: "active" });
      expect([resumed.detail, await state()]).toEqual([expect.stringContaining("its own process"), "draining"]);
      expect(await setMode("active", lease)).toBe(1);
      expect(await state()).toBe("passing");
      expect((await register({ draining: true })).detail).toContain("no value without a lease");
    });

    it.each(["draining", "maintenance"])("an operator's mode %s outlasts the drains of processes", async (mode) => {
      const { register, setMode, state } = newService();
      const old = await newLease();
      const next = await newLease();
      await register({ lease: old, draining: true });
      await setMode(mode);
      expect(await state()).toBe(mode);
      await register({ lease: next });
      expect(await state()).toBe(mode);
      await setMode("draining", next);
      await setMode("active", next);
      expect(await state()).toBe(mode);
      await setMode("active");
      expect(await state()).toBe("passing");
    });

    it.each([
      [{ host: "127.29.2.1", port: 8 }, { url: "http://127.29.2.1:9/up" }, { url: "http://127.29.2.1:9/up" }],
      [{ host: "::1", port: 8 }, { url: "/up?key=1" }, { url: "/up?******" }],
      [
        { host: "127.29.2.1", port: 8 },
        { url: "/up", port: 9 },
        { url: "/up", port: 9 },
      ],
    ])("the instance %j with the check %j has its address, and can be written back", async (address, given, check) => {
      const { name } = newService();
      const checks = [{ type: "http", fall: 100, ...given }];
      await post(path, [{ name, instances: [{ ...address, start: "passing", checks }] }]);
      const shown = { ...address, checks: [check] };
      expect((await request(node, "GET", `/api/v1/services/${name}/balance`)).body).toMatchObject(shown);
      expect(await post(path, [await read(name)])).toMatchObject(WRITTEN);
      expect((await read(name)).instances).toMatchObject([shown]);
    });

    it("a check with a path follows an instance that is written back with another port", async () => {
      const { name } = newService();
      await using server = createServer((_request, reply) => reply.end()).listen(0, "127.0.0.1");
      await once(server, "listening");
      const { port } = server.address() as AddressInfo;
      const checks = [{ type: "http", url: "/up", intervalMs: 100 }];
      await post(path, [{ name, instances: [{ host: "127.0.0.1", port, checks }] }]);
      const instance = async () => (await read(name)).instances[0]!;
      await expect.poll(instance).toMatchObject({ state: "passing" });
      await post(path, [{ name, instances: [{ ...(await instance()), port: 1 }] }]);
      await expect.poll(instance).toMatchObject({ port: 1, state: "critical" });
    });

    it.each([{ id: "a" }, { host: "a.invalid" }, { host: "a%b.invalid", port: 1 }])(
      "a path is rejected for the instance %j",
      async (given) => {
        const { detail } = await post(path, [
          { name: "path", instances: [{ ...given, checks: [{ type: "http", url: "/up" }] }] },
        ]);
        expect(detail).toContain("expected a URL, or a path together with a valid host and port");
      },
    );
  },
);

it("a registration with ifLease replaces only an instance with that lease or its own", async () => {
  const first = await newLease();
  const second = await newLease();
  const third = await newLease();
  const register = (lease: number, ifLease: number) =>
    put(`/api/v1/services/if/instances/a?ifLease=${ifLease}`, { checks: [], lease });
  const instanceCount = async (id: number) =>
    (await request<Data>(node, "GET", `/api/v1/leases/${id}`)).body.instanceCount;
  for (const lease of [first, second, second]) expect(await register(lease, first)).toMatchObject(WRITTEN);
  expect(await register(third, first)).toMatchObject({ code: "DISTER_ERR_CONFLICT" });
  expect([await instanceCount(first), await instanceCount(second)]).toEqual([0, 1]);
});

it("a registration with ifLease replaces an instance whose process drains, unless it drains too", async () => {
  const old = await newLease();
  const lease = await newLease();
  const register = (fields: object) =>
    put(`/api/v1/services/ending/instances/a?ifLease=${lease}`, { checks: [], ...fields });
  await register({ lease: old, draining: true });
  expect(await register({ lease, draining: true })).toMatchObject({ code: "DISTER_ERR_CONFLICT" });
  expect(await register({ lease })).toMatchObject(WRITTEN);
});
