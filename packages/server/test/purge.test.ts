import type { WatchChanges } from "@dister/types/internal";
import { afterAll, expect, test } from "vitest";
import { request } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";

const MARKER = "old-password";
const { cluster, nodes, client, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());

const set = async (key: string, value: string) =>
  (await asRoot<{ logId: number }>("POST", "/kv", { [key]: value })).body.data.logId;

test("a token that is created after a purge finds a replaced or deleted value at no node", async () => {
  const paths = [
    ...["env", "gone"].map((key) => `/kv?k=shop/${key}&history=20`),
    ...["", "&previous=1", "&recent=1", "&recent=1&previous=1"].map(
      (more) => `/watch?prefix=shop/&from=0&wait=0${more}`,
    ),
  ];
  const countLeaks = async (): Promise<number> => {
    const reader = bearer(await tokenWith(["kv:read shop/"]));
    let count = 0;
    for (const [node, path] of [...nodes, client].flatMap((one) => paths.map((asked) => [one, asked] as const))) {
      const { status, body } = await request(node, "GET", path, undefined, reader);
      expect(status).toBe(200);
      if (JSON.stringify(body).includes(MARKER)) count++;
    }
    return count;
  };
  // The first and the last change survive the purge, so a list that watches have shared before it covers the same range.
  await set("shop/first", "");
  for (const key of ["shop/env", "shop/gone"]) await set(key, MARKER);
  await set("shop/env", "new");
  await asRoot("DELETE", "/kv", ["shop/gone"]);
  await set("shop/last", "");
  expect(await countLeaks()).toBe(4 * paths.length);
  expect((await asRoot("POST", "/purge", ["shop/env", "shop/gone"])).body.data).toMatchObject({ changed: 2 });
  expect(cluster.audit.at(-1)).toMatchObject({ call: "POST /purge", names: ["shop/env", "shop/gone"], outcome: "ok" });
  expect(await countLeaks()).toBe(0);
});

test("after a purge, only a watch that needs an erased value starts again", async () => {
  const other = await set("bank/limit", "1");
  const old = await set("mail/env", MARKER);
  const current = await set("mail/env", "new");
  await asRoot("POST", "/purge", ["mail/env"]);
  const received = async (query: string) => {
    const { data } = (await asRoot<WatchChanges>("GET", `/watch?wait=0&${query}`)).body;
    return data.compacted ? "compacted" : data.events.map(({ logId }) => logId);
  };
  expect(await received("prefix=bank/&from=0&previous=1")).toEqual([other]);
  expect(await received(`prefix=mail/&from=${current}&previous=1`)).toEqual([]);
  expect(await received(`prefix=mail/&from=${old}`)).toEqual([current]);
  expect(await received(`prefix=mail/&from=${other}`)).toBe("compacted");
  // A watch that reads its state in pages asks for `previous`, with which it rolls later pages back.
  expect(await received(`prefix=mail/&from=${old}&previous=1`)).toBe("compacted");
});
