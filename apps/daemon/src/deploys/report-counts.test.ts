import type { KvRecord } from "@dister/types";
import { expect, test } from "vitest";
import { ReportCounts, type ReportingService } from "./report-counts.ts";

const NONE = { crashLoop: 0, outdated: 0, drift: 0, unsaved: 0, failing: 0, notify: 0, rolledBack: 0, alert: 0 };

function service(name: string, leases: readonly number[]): ReportingService {
  return { name, instances: leases.map((lease) => ({ lease: lease })) };
}

function setUp() {
  const records = new Map<string, KvRecord>();
  const counts = new ReportCounts({
    kv: (key) => records.get(key),
    kvHasMore: ({ prefix }) => [...records.keys()].some((key) => key.startsWith(prefix)),
  });
  let index = 0;
  return {
    write: (name: number, value: string, lease = name): void => {
      const key = `@deploy/shop/reports/${name}`;
      records.set(key, { key, value, lease, createIndex: 1, modifyIndex: ++index, version: 1 });
    },
    count: (...services: ReportingService[]) =>
      Object.fromEntries([...counts.of(services)].map(([name, { problems }]) => [name, Object.fromEntries(problems)])),
    traffic: (...leases: number[]) => counts.of([service("shop", leases)]).get("shop")?.traffic,
  };
}

const report = (...types: string[]): string => JSON.stringify({ problems: types.map((type) => ({ type })) });

test("each instance counts once for each type in its report, under the service of its process type", () => {
  const { write, count } = setUp();
  write(1, report("crashLoop", "crashLoop", "unsaved"));
  write(2, report("crashLoop"));
  write(3, report());
  expect(count(service("shop", [1, 2]), service("shop:mailer", [3]), service("shop-db", [1]))).toEqual({
    shop: { ...NONE, crashLoop: 2, unsaved: 1 },
    "shop:mailer": NONE,
  });
});

test("a report that is attached to another lease is ignored, and a malformed one has no problems", () => {
  const { write, count } = setUp();
  write(1, report("outdated"), 9);
  write(2, "{");
  expect(count(service("shop", [1]), service("shop:mailer", [2]))).toEqual({ "shop:mailer": NONE });
});

test("a changed report is read again", () => {
  const { write, count } = setUp();
  write(1, report("drift"));
  expect(count(service("shop", [1]))).toEqual({ shop: { ...NONE, drift: 1 } });
  write(1, report());
  expect(count(service("shop", [1]))).toEqual({ shop: NONE });
});

const counted = (requests: unknown, errors: number): string =>
  JSON.stringify({ problems: [{ type: "failing" }], traffic: { total: { requests, errors } } });

test("the requests and errors of a service never fall or jump when an instance leaves, restarts, or gets a new lease", () => {
  const { write, traffic } = setUp();
  write(1, counted(1_000, 10));
  write(2, counted(500, 0));
  expect(traffic(1, 2)).toEqual({ requests: 0, errors: 0 });
  write(1, counted(1_100, 12));
  write(2, counted(550, 1));
  expect(traffic(1, 2)).toEqual({ requests: 150, errors: 3 });
  expect(traffic(2)).toEqual({ requests: 150, errors: 3 });
  write(3, counted(1_100, 12));
  write(2, counted(0, 0));
  expect(traffic(2, 3)).toEqual({ requests: 150, errors: 3 });
  write(3, counted(1_110, 12));
  write(2, counted(5, 1));
  expect(traffic(2, 3)).toEqual({ requests: 165, errors: 4 });
});

test("malformed counts are left out, and do not hide the problems of their report", () => {
  const { write, count, traffic } = setUp();
  write(1, counted(1e308, 0));
  expect(traffic(1)).toBeUndefined();
  expect(count(service("shop", [1]))).toEqual({ shop: { ...NONE, failing: 1 } });
});
