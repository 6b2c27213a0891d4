// Changes policies and tokens at random, and compares what each token may do with a model of Consul's rule.

import { encodeCommand, openStore, type Store } from "@dister/store";
import { type Command, ENTRY_KIND, NO_LOGGER } from "@dister/types";
import type { Permission, PolicyNeed, PolicyResource, PolicyRule, Token } from "@dister/types/internal";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Policy } from "./policy.ts";

const NAMES = {
  key: ["", "a", "a/", "a/b", "ab", "@", "@deploy/", "@deploy/x"],
  service: ["", "c", "consul", "w", "web"],
  node: ["", "n", "n1"],
  agent: ["", "n", "n1"],
} as const;
const POLICIES = ["p", "q", "r"];
const TOKENS = ["t", "u"];

/** In Consul, the exact rule decides, or else that with the longest prefix. Of rules for the same names, the strongest does. */
function consulAllows(rules: readonly PolicyRule[], { resource, access, name }: PolicyNeed): boolean {
  const matching = rules.filter(
    (rule) => rule.resource === resource && (rule.isPrefix ? name.startsWith(rule.name) : name === rule.name),
  );
  const rank = (rule: PolicyRule): number => (rule.isPrefix ? rule.name.length : Number.POSITIVE_INFINITY);
  const best = Math.max(...matching.map(rank));
  return matching.some((rule) => rank(rule) === best && (access === "read" || rule.access === "write"));
}

const rule = fc
  .constantFrom(...(["key", "key", "service", "service", "node", "agent"] as const))
  .chain((resource) =>
    fc.record({
      resource: fc.constant(resource),
      access: fc.constantFrom("read", "write"),
      name: fc.constantFrom(...NAMES[resource]),
      isPrefix: fc.constantFrom(true, true, false),
    }),
  )
  .filter(({ name, isPrefix }) => isPrefix || !name.endsWith("/"));
const policyName = fc.constantFrom(...POLICIES);
const roles = fc.shuffledSubarray(POLICIES);
const CONSUL = { description: "", isLocal: false, createdMs: 0, createIndex: 0, sealed: "" };

const policySet = (id: string, name: string, rules: PolicyRule[], isNew: boolean): Command => ({
  type: "policySet",
  name,
  policy: { id, description: "", datacenters: [], text: "", rules },
  isNew,
});
const tokenAdd = (id: string, more: Partial<Token>): Command => ({
  type: "tokenAdd",
  token: { id, hash: "h", name: id, rules: [], roles: [], expiresMs: 0, ...more },
  isFirst: false,
});

const command: fc.Arbitrary<Command> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc
      .tuple(policyName, fc.array(rule, { maxLength: 4 }), fc.boolean())
      .map(([id, rules, isNew]) => policySet(id, id, rules, isNew)),
  },
  fc.tuple(policyName, policyName, fc.array(rule, { maxLength: 4 })).map((one) => policySet(...one, false)),
  policyName.map((id): Command => ({ type: "policyDelete", id })),
  {
    weight: 3,
    arbitrary: fc
      .tuple(fc.constantFrom(...TOKENS), roles)
      .map(([id, roles]): Command => ({ type: "tokenUpdate", id, roles, description: "" })),
  },
  // These two come from dister's own API.
  roles.map((roles) => tokenAdd(`own ${roles.join()}`, { roles })),
  policyName.map((name): Command => ({ type: "roleSet", role: { name, rules: [] } })),
);

async function apply(store: Store, command: Command): Promise<string | undefined> {
  const index = store.applied().index + 1;
  const payload = encodeCommand({ requestId: `r${index}`, wallMs: 1, command });
  const [outcome] = await store.apply([{ index, term: 1, r: 0, kind: ENTRY_KIND.command, payload }]);
  return outcome!.error?.message;
}

function namesOf(resource: keyof typeof NAMES): string[] {
  return NAMES[resource].flatMap((name) => [name, `${name}z`]).filter((name) => name !== "");
}

/** Returns our permissions, each with whether Consul allows all that it does. */
function expectations(rules: readonly PolicyRule[]): [Permission, boolean][] {
  const may = (resource: PolicyResource, access: "read" | "write") => (name: string) =>
    consulAllows(rules, { resource, access, name });
  return (["read", "write"] as const).flatMap((access): [Permission, boolean][] => {
    const hasAllNodes = namesOf("node").every(may("node", access));
    const showsNodes = access === "write" || hasAllNodes;
    const below = (resource: "key" | "service", prefix: string): boolean =>
      namesOf(resource)
        .filter((name) => name.startsWith(prefix) && (prefix.startsWith("@deploy/") || !name.startsWith("@deploy/")))
        .every(may(resource, access));
    const namesReserved = rules.filter(({ name }) => name.startsWith("@deploy/"));
    const mayKey = (name: string): boolean =>
      may("key", access)(name) &&
      (!name.startsWith("@deploy/") || consulAllows(namesReserved, { resource: "key", access, name }));
    return [
      ...namesOf("key").map((name): [Permission, boolean] => [{ right: `kv:${access}`, name }, mayKey(name)]),
      ...namesOf("service").map((name): [Permission, boolean] => [
        { right: `service:${access}`, name },
        showsNodes && may("service", access)(name),
      ]),
      ...namesOf("agent").map((name): [Permission, boolean] => [
        { right: "observe", orPolicy: { resource: "agent", access, name } },
        may("agent", access)(name),
      ]),
      [{ right: `service:${access}`, name: "consul.checks" }, hasAllNodes],
      [{ right: `service:${access}`, name: "consul." }, access === "read" && hasAllNodes],
      [
        { right: `service:${access}`, name: "", isPrefix: true },
        access === "read" && hasAllNodes && below("service", ""),
      ],
      ...["", "a", "a/"].map((name): [Permission, boolean] => [
        { right: `kv:${access}`, name, isPrefix: true },
        below("key", name),
      ]),
      ...(["observe", "operate", "admin", "agent"] as const).map((right): [Permission, boolean] => [{ right }, false]),
    ];
  });
}

test("after any changes, a token has the rights that Consul gives it, without the reserved names", async () => {
  const seen = { allowed: 0, limits: 0 };
  await fc.assert(
    fc.asyncProperty(fc.array(command, { minLength: 20, maxLength: 40 }), async (commands) => {
      const store = await openStore({ path: ":memory:", logger: NO_LOGGER });
      await apply(store, tokenAdd("root", { rules: ["admin"] }));
      for (const id of TOKENS) await apply(store, tokenAdd(id, { consul: CONSUL }));
      for (const id of POLICIES) await apply(store, policySet(id, id, [], true));
      const wrong: unknown[] = [];
      for (const one of commands) {
        if ((await apply(store, one))?.includes(" limits ")) seen.limits++;
        const access = store.access();
        for (const token of Iterator.from(access.tokens.values()).filter(({ id }) => id !== "root")) {
          const rules = token.roles.flatMap((name) => access.roles.get(name)!.consul?.rules ?? []);
          const policy = new Policy(token, access);
          for (const [need, isAllowed] of expectations(rules)) {
            if (policy.allows(need, store) !== isAllowed) wrong.push({ rules, need, isAllowed });
            if (isAllowed) seen.allowed++;
          }
        }
      }
      await store.close();
      expect(wrong.slice(0, 1)).toEqual([]);
    }),
    { numRuns: 60 },
  );
  expect(seen.allowed).toBeGreaterThan(1_000);
  expect(seen.limits).toBeGreaterThan(5);
});
