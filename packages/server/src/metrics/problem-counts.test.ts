import type { KvRecord, Service } from "@dister/types";
import { expect, test } from "vitest";
import { serviceOf } from "../../test/service-of.ts";
import { ProblemCounts } from "./problem-counts.ts";

const NONE = { crashLoop: 0, outdated: 0, disagreement: 0, unsaved: 0 };

function service(name: string, leases: readonly number[]): Service {
  return serviceOf({ name, node: leases.map((lease) => ({ id: `vm${lease}`, lease, checks: [] })) });
}

function setUp() {
  const records = new Map<string, KvRecord>();
  const counts = new ProblemCounts({
    kv: (key) => records.get(key),
    kvHasMore: ({ prefix }) => [...records.keys()].some((key) => key.startsWith(prefix)),
  });
  let index = 0;
  return {
    write: (name: number, value: string, lease = name): void => {
      const key = `@deploy/shop/reports/${name}`;
      records.set(key, { key, value, lease, createIndex: 1, modifyIndex: ++index, version: 1 });
    },
    count: (...services: Service[]) =>
      Object.fromEntries([...counts.of(services)].map(([name, byType]) => [name, Object.fromEntries(byType)])),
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
  write(1, report("disagreement"));
  expect(count(service("shop", [1]))).toEqual({ shop: { ...NONE, disagreement: 1 } });
  write(1, report());
  expect(count(service("shop", [1]))).toEqual({ shop: NONE });
});
