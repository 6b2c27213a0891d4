// Calls every public function with the wrong values that JavaScript allows.
import { SeededRng } from "@dister/testing";
import { drawWrongCall, publicFunctions, WRONG_VALUES, worksOrIsRefused, wrongCalls } from "@dister/testing/internal";
import { BALANCE_POLICIES, type BalancePolicy } from "@dister/types";
import { expect, test } from "vitest";
import * as api from "../src/index.ts";
import { type Balancer, type Candidate, createBalancer, rankByKey } from "../src/index.ts";

type Server = Candidate & { readonly id?: unknown };

const idOf = ({ id }: Server) => id as string;
const server = (id: string | number): Server => ({
  id,
  weight: 2,
  alive: true,
  excluded: undefined,
  healthySinceMs: 5,
  tags: ["a"],
});
const optionsOf = (policy: BalancePolicy) => ({
  policy,
  idOf,
  slowStart: { durationMs: 10, floor: 0.5 },
  bound: { loadOf: () => 0, factor: 1e9 },
  tagOrder: ["a"],
});
const call = (owner: object, name: string, args: readonly unknown[]): unknown =>
  Reflect.apply(Reflect.get(owner, name), owner, args);

/** Right arguments for each exported function. */
const FUNCTIONS: Record<string, unknown[]> = {
  createBalancer: [[server("a"), server(2)], { ...optionsOf("weighted"), rng: { next: () => 0.5 }, nowMs: () => 7 }],
  rankByKey: ["key", [{ id: "a" }, { id: 2 }], (one: Server | undefined) => one?.id],
};

/** Right arguments for each method of a balancer. */
const METHODS: Record<string, unknown[]> = {
  update: [[server("a"), server(3), server("c")]],
  set: ["d", server("d")],
  delete: ["a"],
  pick: ["key"],
  pickMany: [2, "key"],
  explain: [2, "key"],
  size: [],
};

test("every exported function and every method of a balancer is in the tables of this test", () => {
  expect(publicFunctions(api)).toEqual(Object.keys(FUNCTIONS).sort());
  const methods = Object.getOwnPropertyNames(Object.getPrototypeOf(createBalancer([], { policy: "first" })));
  expect(methods.sort()).toEqual(["constructor", ...Object.keys(METHODS)].sort());
});

test.each(Object.entries(FUNCTIONS))("%s works or is refused with every wrong value", async (name, right) => {
  expect(await worksOrIsRefused(name, () => call(api, name, right))).toBe("worked");
  for (const { args, change } of wrongCalls(right)) {
    await worksOrIsRefused(`${name} ${change}`, () => {
      const result = call(api, name, args);
      if (name === "createBalancer") (result as Balancer<Server>).pickMany(2, "key");
    });
  }
});

/** Makes a call, repeats it in a map if it worked, and expects that the balancer chooses the eligible candidates of the map. */
async function step(
  balancer: Balancer<Server>,
  model: Map<string, Server>,
  name: string,
  wrong: { args: readonly unknown[]; change: string },
): Promise<void> {
  const { args, change } = wrong;
  if ((await worksOrIsRefused(`${name} ${change}`, () => call(balancer, name, args))) === "worked") {
    if (name === "update") model.clear();
    if (name === "update") for (const one of args[0] as Server[]) model.set(String(one.id), one);
    if (name === "set") model.set(String(args[0]), args[1] as Server);
    if (name === "delete") model.delete(String(args[0]));
  }
  const eligible = [...model.values()].filter(
    ({ alive = true, weight = 1, excluded }) => alive === true && weight > 0 && excluded === undefined,
  );
  expect(new Set(balancer.pickMany(100, "key")), `${name} ${change}`).toEqual(new Set(eligible));
}

test.each(BALANCE_POLICIES)("a balancer with policy %s equals its model after every wrong call", async (policy) => {
  const rng = new SeededRng(59);
  const balancer = createBalancer<Server>([], { ...optionsOf(policy), rng });
  const model = new Map<string, Server>();
  const methods = Object.entries(METHODS).filter(([, right]) => right.length > 0);
  for (const [name, right] of methods) for (const wrong of wrongCalls(right)) await step(balancer, model, name, wrong);
  for (let count = 0; count < 200; count++) {
    const [name, right] = methods[Math.floor(rng.next() * methods.length)]!;
    await step(balancer, model, name, rng.next() < 0.5 ? { args: right, change: "" } : drawWrongCall(right, rng));
  }
});

test("a balancer keeps all its candidates when the random source returns a wrong value in the middle of a choice", async () => {
  for (const wrong of WRONG_VALUES) {
    const draws = [0.5, wrong];
    const rng = { next: () => (draws.length > 0 ? draws.shift() : 0.5) as number };
    const balancer = createBalancer([{}, {}, {}], { policy: "weighted", rng });
    await worksOrIsRefused(String(wrong), () => expect(balancer.pickMany(3)).toHaveLength(3));
    expect(balancer.pickMany(3)).toHaveLength(3);
  }
});

test("numbers as ids spread the keys as their texts do", () => {
  const keys = Array.from({ length: 100 }, (_, at) => `key ${at}`);
  const choices = (ids: (string | number)[]) => {
    const balancer = createBalancer(
      ids.map((id) => ({ id })),
      { policy: "hash", idOf: ({ id }) => id },
    );
    return keys.map((key) => Number(balancer.pick(key)!.id));
  };
  expect(choices([1, 2, 3])).toEqual(choices(["1", "2", "3"]));
  expect(new Set(choices([1, 2, 3])).size).toBe(3);
  expect(keys.map((key) => rankByKey(key, [1, 2, 3], (id) => id)[0])).toEqual(choices([1, 2, 3]));
});

test("a candidate without any field is alive and has weight 1", () => {
  const balancer = createBalancer([{ name: "a" }, { name: "b", weight: 2 }], { policy: "round-robin" });
  expect(Array.from({ length: 3 }, () => balancer.pick()!.name).sort()).toEqual(["a", "b", "b"]);
});

test("slow start uses the wall clock by default", () => {
  const slowStart = { durationMs: 3_600_000 };
  const list = [{ healthySinceMs: Date.now() }, { healthySinceMs: Date.now() - slowStart.durationMs }];
  const { candidates } = createBalancer(list, { policy: "weighted", slowStart }).explain();
  expect(candidates.map(({ effectiveWeight }) => Math.round(effectiveWeight))).toEqual([0, 1]);
});
