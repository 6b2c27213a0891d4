import { until } from "@dister/testing/internal";
import { LIMITS } from "@dister/types";
import { expect } from "vitest";
import {
  type Attack,
  type AttacksByLimit,
  expectRefusal,
  flood,
  instances,
  KIB,
  largest,
  nameOf,
  register,
  report,
  sendAll,
  times,
} from "./attack.ts";
import { API_TRANSPORTS, get, HTTP_TRANSPORTS, post, put, remove } from "./attacker.ts";

const CONSUL = { transports: ["Consul"], status: 400 } as const;
const TTL_CHECK = { type: "ttl", ttlMs: 3_600_000 };

const withFields = (fields: object) => register(instances(1, () => fields));
const atConsul = (fields: object) => put("/v1/agent/service/register", { Name: "shop", ...fields });
const services = (count: number, each = instances(1)) =>
  post(
    "/api/v1/batch/set-services?replace=true",
    times(count, (at) => ({ name: `shop${at}`, instances: each })),
  );
const meta = (count: number, value = "x") => Object.fromEntries(times(count, (at) => [`m${at}`, value]));
const tags = (count: number) => times(count, (at) => `t${at}`);

/** Runs an attack after the registration of a service. */
function on(registered: readonly object[], attack: Attack): Attack {
  return async (target) => {
    await target.writer.must(register(registered));
    await attack(target);
  };
}

export const SERVICE_ATTACKS = {
  nameCharsMax: {
    "the longest name of a service": largest(LIMITS.nameCharsMax, (size) => register(instances(1), nameOf(size))),
    "the same at Consul": largest(LIMITS.nameCharsMax, (size) => atConsul({ Name: nameOf(size) }), CONSUL),
  },
  instanceIdCharsMax: {
    "the longest id": largest(LIMITS.instanceIdCharsMax, (size) => withFields({ id: nameOf(size) })),
    "the same at Consul": largest(LIMITS.instanceIdCharsMax, (size) => atConsul({ ID: nameOf(size) }), {
      ...CONSUL,
      accepted: 400,
    }),
  },
  instanceChecksMax: {
    "the most checks": largest(LIMITS.instanceChecksMax, (count) =>
      withFields({ checks: times(count, () => TTL_CHECK) }),
    ),
    "the same at Consul": largest(
      LIMITS.instanceChecksMax,
      (count) => atConsul({ Checks: times(count, () => ({ TTL: "1h" })) }),
      CONSUL,
    ),
  },
  checkBodyCharsMax: {
    "the longest body": largest(LIMITS.checkBodyCharsMax, (size) =>
      withFields({
        checks: [{ type: "http", url: "/", method: "POST", intervalMs: 3_600_000, body: "x".repeat(size) }],
      }),
    ),
  },
  instanceTagsMax: {
    "the most tags": largest(LIMITS.instanceTagsMax, (count) => withFields({ tags: tags(count) })),
    "the same at Consul": largest(LIMITS.instanceTagsMax, (count) => atConsul({ Tags: tags(count) }), CONSUL),
  },
  tagCharsMax: {
    "the longest tag": largest(LIMITS.tagCharsMax, (size) => withFields({ tags: [nameOf(size)] })),
    "the same at Consul": largest(LIMITS.tagCharsMax, (size) => atConsul({ Tags: [nameOf(size)] }), CONSUL),
  },
  instanceMetaMax: {
    "the most metadata": largest(LIMITS.instanceMetaMax, (count) => withFields({ meta: meta(count) })),
    "the same at Consul": async ({ writer }) => {
      const answer = await writer.send(atConsul({ Meta: meta(LIMITS.instanceMetaMax + 1) }), "Consul");
      expectRefusal(answer, { status: 400, naming: LIMITS.instanceMetaMax });
    },
  },
  checkIntervalMsMin: {
    "the shortest life of a report": largest(
      LIMITS.checkIntervalMsMin,
      (ttlMs) => withFields({ checks: [{ type: "ttl", ttlMs }] }),
      { beyond: LIMITS.checkIntervalMsMin - 1 },
    ),
  },
  checkIntervalMsMax: {
    "the longest interval": largest(LIMITS.checkIntervalMsMax, (intervalMs) =>
      withFields({ checks: [{ ...TTL_CHECK, intervalMs }] }),
    ),
  },
  reportOutputCharsMax: {
    "the longest report": on(
      instances(1, () => ({ checks: [TTL_CHECK] })),
      largest(LIMITS.reportOutputCharsMax, (size) =>
        post("/api/v1/services/shop/instances/i0/report", { output: "x".repeat(size) }),
      ),
    ),
  },
  propagationWaitMsMax: {
    "the longest wait for a change of mode": on(
      instances(1),
      largest(LIMITS.propagationWaitMsMax, (wait) =>
        put(`/api/v1/services/shop/instances/i0/mode?waitMs=${wait}`, { mode: "draining" }),
      ),
    ),
  },
  subscribersListedMax: {
    "more subscribers than a list has, which never acknowledge": on(instances(1), async ({ reader, writer }) => {
      const follow = (at: number) =>
        post(`/api/v1/subscribers/acknowledge?service=shop&name=a&logId=0&waitMs=600000&subscriber=${at}`);
      void times(LIMITS.subscribersListedMax + 1, (at) => reader.send(follow(at), "WebSocket"));
      await until(
        async () => (await reader.must<{ omitted: number }>(get("/api/v1/subscribers?service=shop"))).omitted === 1,
        () => "the subscribers are not listed",
      );
      const drain = put("/api/v1/services/shop/instances/i0/mode?waitMs=100", { mode: "draining" });
      expect(await writer.must(drain)).toMatchObject({ propagation: { omitted: 1 } });
    }),
  },
  servicesPerWriteMax: {
    "the most services in a write": largest(LIMITS.servicesPerWriteMax, services),
    "the most services in a write at /service": largest(LIMITS.servicesPerWriteMax, (count) =>
      post(
        "/service",
        times(count, (at) => ({ name: `shop${at}`, node: instances(1) })),
      ),
    ),
    "the most services in a deletion at /service": largest(LIMITS.servicesPerWriteMax, (count) =>
      remove(
        "/service",
        times(count, (at) => `shop${at}`),
      ),
    ),
    "the most instances in a report": on(
      instances(LIMITS.servicesPerWriteMax, () => ({ checks: [TTL_CHECK] })),
      largest(LIMITS.servicesPerWriteMax, (count) =>
        report(
          times(count, (at) => `i${at}`),
          { status: "critical" },
        ),
      ),
    ),
  },
  instancesPerWriteMax: {
    "the most instances in a write": largest(
      LIMITS.instancesPerWriteMax,
      (count) => services(100, instances(Math.ceil(count / 100))),
      // A client node waits only 1.5 s for a server, and a slow one needs longer for this write.
      { transports: ["HTTP at the client node"], proof: get("/api/v1/services/shop99") },
    ),
  },
  serviceInstancesMax: {
    "one more instance of the largest service": on(instances(LIMITS.serviceInstancesMax), async ({ writer }) => {
      const refusal = { status: 400, naming: LIMITS.serviceInstancesMax };
      const another = post("/api/v1/batch/set-services", [
        { name: "shop", instances: instances(1, () => ({ id: "more" })) },
      ]);
      for (const transport of API_TRANSPORTS) expectRefusal(await writer.send(another, transport), refusal);
      expectRefusal(await writer.send(atConsul({}), "Consul"), refusal);
    }),
    "every read of the largest service": on(instances(LIMITS.serviceInstancesMax), async ({ reader, stranger }) => {
      const balancing = ["weighted", "round-robin", "first", "hash&key=a"].flatMap((policy) =>
        ["many?count=100&", "explain?"].map((start) => `/api/v1/services/shop/balance/${start}policy=${policy}`),
      );
      const paths = ["/api/v1/services/shop", "/api/v1/prometheus/targets?name=shop", "/api/v1/services/shop/checks"];
      for (const path of [...paths, ...balancing, "/api/v1/watch/state?service=shop"]) {
        for (const transport of ["HTTP", "WebSocket at the client node"] as const)
          await reader.must(get(path), transport);
      }
      for (const path of ["/service?name=shop", "/service", "/balance?name=shop"]) await stranger.must(get(path));
      for (const path of ["health/service/shop", "catalog/service/shop", "health/checks/shop", "health/state/any"]) {
        await stranger.must(get(`/v1/${path}`), "Consul");
      }
    }),
    "lists of invalid instances": async ({ stranger, reader }) => {
      const invalid = times(7 * LIMITS.serviceInstancesMax, () => ({}));
      for (const request of [
        post("/api/v1/batch/delete-instances", invalid),
        remove("/service", invalid),
        // Each instance gets a check before it is validated, and that counts toward the limit of values.
        post("/service", [{ name: "shop", node: invalid.slice(0, 3 * LIMITS.serviceInstancesMax) }]),
        put("/api/v1/services/shop", { instances: invalid }),
        post("/api/v1/batch/set-services", invalid),
        withFields({ tags: invalid }),
        withFields({ meta: meta(2 * LIMITS.keysPerWriteMax, "\u0000") }),
        register(
          times(LIMITS.serviceInstancesMax, () => ({ id: 0, host: 0, port: "x", tags: 0, meta: 0, weight: "x" })),
        ),
      ]) {
        for (const attacker of [stranger, reader]) {
          expectRefusal(await attacker.send(request), { code: "DISTER_ERR_INVALID" }, request.path);
        }
      }
      const tooWide = await stranger.send(withFields({ meta: meta(invalid.length, "\u0000") }));
      expectRefusal(tooWide, { code: "DISTER_ERR_BODY", naming: "fields" });
      // These routes take only small bodies.
      for (const request of [put("/api/v1/services/shop/instances/i0/mode", invalid), report(["i0"], invalid)]) {
        for (const attacker of [stranger, reader])
          expectRefusal(await attacker.send(request), { code: "DISTER_ERR_TOO_LARGE" }, request.path);
      }
    },
  },
  serviceBytesMax: {
    "a service that grows by large instances": async ({ writer }) => {
      const large = (round: number) => instances(8, (at) => ({ id: `i${round}-${at}`, meta: meta(100, nameOf(KIB)) }));
      const add = (round: number) =>
        writer.send(post("/api/v1/batch/set-services", [{ name: "shop", instances: large(round) }]));
      expectRefusal(await flood(add, { count: 20, atOnce: 1 }), {
        code: "DISTER_ERR_TOO_LARGE",
        naming: LIMITS.serviceBytesMax,
      });
    },
  },
  pageInstancesMax: {
    "a page of large services": async ({ writer, reader }) => {
      await writer.must(services(4, instances(LIMITS.pageInstancesMax / 2)));
      for (const transport of HTTP_TRANSPORTS) {
        const request = get("/api/v1/services?prefix=shop&limit=1000&consistency=linearizable");
        expect((await reader.must<{ items: unknown[] }>(request, transport)).items).toHaveLength(2);
      }
    },
  },
  balanceCountMax: {
    "the most choices": on(instances(LIMITS.balanceCountMax), async (target) => {
      await target.writer.must(put("/api/v1/services/shop/instances/i0/mode?waitMs=60000", { mode: "active" }));
      await largest(LIMITS.balanceCountMax, (count) => get(`/api/v1/services/shop/balance/many?count=${count}`))(
        target,
      );
    }),
    "the most choices from the largest service, each with a new filter and order of tags": on(
      instances(LIMITS.serviceInstancesMax, (at) => ({ port: at + 1, tags: [`t${at % 100}`] })),
      ({ reader }) => {
        const path = `/api/v1/services/shop/balance/many?count=${LIMITS.balanceCountMax}&policy=first`;
        return sendAll((at) => reader.send(get(`${path}&prefer=t${at}&tags=t${at % 100}`)), { count: 200 });
      },
    ),
  },
  metricServicesMax: {
    "more services than have metrics": async ({ writer, admin }) => {
      await writer.must(services(LIMITS.metricServicesMax));
      expect((await admin.send(get("/metrics"))).message).toMatch(/^dister_services_left_out [1-9]/m);
    },
  },
} satisfies Partial<AttacksByLimit>;
