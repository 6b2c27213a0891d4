import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Client, connect } from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import type { Rule } from "@dister/types/internal";
import { afterAll, expect, test } from "vitest";
import { z } from "zod";

const guide = readFileSync(new URL("../../../../docs/guides/applications.md", import.meta.url), "utf8");
const rows = [...guide.matchAll(/^\| (.+) \| (`(?:kv|service):.+) \|$/gm)].map(([, feature, rules]) => ({
  feature: feature!.replaceAll("`", ""),
  rules: rules!.replaceAll("`", "").split(", ") as Rule[],
}));

const node = await startTestNode();
const admin = connect({ urls: node.url, token: (await node.client.tokens.bootstrap()).secret });
const server = createServer((_request, response) => response.end());
await admin.register("orders", server.listen(0, "127.0.0.1"));
await admin.kv.setJson("shop/flags", 1);
afterAll(async () => {
  server.close();
  await admin.close();
  await node.stop();
});

async function registerAndDrain(client: Client, check?: string): Promise<void> {
  const { port } = server.address() as AddressInfo;
  const registration = await client.register("orders", { host: "127.0.0.1", port }, { id: "own", check });
  expect(registration.isRegistered).toBe(true);
  await registration.drain({ waitMs: 0 });
}

const USES: Record<string, (client: Client) => Promise<unknown>> = {
  register: (client) => registerAndDrain(client),
  "register with a check on loopback": (client) => registerAndDrain(client, "/up"),
  "fetch, balancer": async (client) => [await client.fetch("http://orders/"), (await client.balancer("orders")).pick()],
  config: (client) => client.config("shop/flags", z.number(), { initial: 0 }),
  "update of a config": async (client) => (await client.config("shop/flags", z.number())).update((count) => count + 1),
  "once, withLock, campaign": async (client) => {
    await client.once("reports/job", () => {});
    await client.withLock("reports/lock", () => {});
    await new Promise((resolve) => client.campaign("reports/leader", resolve));
  },
};

/** Returns the errors of a feature with a token, including those in the background. */
async function errorsWith(feature: string, rules: readonly Rule[]): Promise<unknown[]> {
  // A token needs a rule.
  const { secret: token } = await admin.tokens.create({ name: "shop", rules: [...rules, "kv:read other"] });
  const errors: unknown[] = [];
  const client = connect({ urls: node.url, token, onError: (error) => errors.push(error) });
  await USES[feature]!(client).catch((error) => errors.push(error));
  await client.close();
  return errors;
}

test("the guide for applications has the rights of each feature", () => {
  expect(rows.map(({ feature }) => feature)).toEqual(Object.keys(USES));
});

test.each(rows)("$feature works with the rules of the guide, and needs each of them", async ({ feature, rules }) => {
  for (const missing of rules) {
    const errors = await errorsWith(
      feature,
      rules.filter((rule) => rule !== missing),
    );
    expect(errors, missing).toContainEqual(expect.objectContaining({ code: "DISTER_ERR_DENIED" }));
  }
  expect(await errorsWith(feature, rules)).toEqual([]);
});
