// Calls every public factory and probe with wrong values. Each must work, or be refused with the name of the option.

import { type EdgeCall, faultsOfEdge } from "@dister/testing/internal";
import { NO_LOGGER } from "@dister/types";
import { systemClock } from "@dister/types/system";
import { expect, test } from "vitest";
import * as health from "../src/index.ts";

const nothing = (): void => {};
const lookup = async () => [{ address: "127.0.0.1", family: 4 }];
/** Its methods are inherited, and so are not varied: an implementation of a contract is trusted. */
const clock = Object.create(systemClock);
/** A changed host or port must not lead anywhere, so no address is allowed. */
const common = { timeoutMs: 200, allow: () => false, verify: true, lookup, clock };
const target = { host: "db.invalid", port: 1, tls: false, ...common };
const login = { ...target, user: "u", pass: "p" };
const request = { method: "GET", headers: "a: b", body: "", redirects: 0, expect: "200", contains: "o", equals: "ok" };

/** Keeps the two options that confine a probe, unless the change is about their own types. */
function confined(probe: (options: never) => unknown, options: object): EdgeCall {
  const call = (given: Record<string, unknown>) => {
    if (Object.getPrototypeOf(given ?? 0) !== Object.prototype) return probe(given as never);
    const keep = (name: "allow" | "lookup") =>
      given[name] === undefined || typeof given[name] === "function" ? common[name] : given[name];
    return probe({ ...given, allow: keep("allow"), lookup: keep("lookup") } as never);
  };
  return { args: [options], call, alsoRight: /tls = .* \(string\)/ };
}

const CALLS: Record<string, EdgeCall> = {
  tcpProbe: confined(health.tcpProbe, target),
  grpcProbe: confined(health.grpcProbe, { ...target, service: "s" }),
  redisProbe: confined(health.redisProbe, login),
  mysqlProbe: confined(health.mysqlProbe, { ...login, database: "d" }),
  pgsqlProbe: confined(health.pgsqlProbe, { ...login, database: "d" }),
  httpProbe: confined(health.httpProbe, { url: "http://web.invalid/", ...request, showsBody: false, ...common }),
  customProbe: confined(health.customProbe, {
    script: "/missing",
    allowed: ["/other"],
    isTrusted: false,
    timeoutMs: 200,
  }),
  allowTargets: { args: [["127.0.0.0/8"]], call: health.allowTargets },
  sharedLookup: { args: [{ lookup, clock }], call: health.sharedLookup },
  RiseFall: {
    args: [{ rise: 1, fall: 1, initial: 1 }],
    call: (options) => new health.RiseFall(options),
    alsoRight: /initial = null/,
  },
  CheckScheduler: {
    args: [
      {
        prober: nothing,
        onState: nothing,
        jitter: 0,
        checksAtOnceMax: 1,
        clock,
        rng: { next: Math.random },
        logger: NO_LOGGER,
      },
    ],
    call: (options) => new health.CheckScheduler(options).stop(),
  },
};

test.each(Object.entries(CALLS))("%s works or refuses a wrong value", async (_, call) => {
  expect(await faultsOfEdge(call)).toEqual([]);
});

test("one path in place of a list of allowed scripts is refused, because it would allow its own parts", async () => {
  const probe = health.customProbe({ script: "/bin/tr", allowed: "/bin/true" as never, timeoutMs: 200 });
  await expect(probe).rejects.toThrow(
    'invalid options.allowed: got a string of length 9, expected "off", "any", or an array',
  );
});
