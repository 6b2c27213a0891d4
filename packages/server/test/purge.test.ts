import type { WatchChanges } from "@dister/types/internal";
import { afterAll, expect, test } from "vitest";
import { request } from "./memory-cluster.ts";
import { bearer, securedCluster } from "./secured-cluster.ts";

const MARKER = "old-password";
const { cluster, nodes, client, asRoot, tokenWith } = await securedCluster();
afterAll(() => cluster.close());

const set = async (key: string, value: string) =>
  (await asRoot<{ logId: number }>("POST", "/api/v1/batch/set-keys", { [key]: value })).body.logId;

test("a token that is created after a purge finds a replaced or deleted value at no node", async () => {
  const paths = [
    ...["env", "gone"].map((key) => `/api/v1/history/shop/${key}?limit=20`),
    ...["", "&previous=true", "&recent=true", "&recent=true&previous=true"].map(
      (more) => `/api/v1/watch/changes?prefix=shop/&from=0&waitMs=0${more}`,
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
  await asRoot("POST", "/api/v1/batch/delete-keys", ["shop/gone"]);
  await set("shop/last", "");
  expect(await countLeaks()).toBe(4 * paths.length);
  expect((await asRoot("POST", "/api/v1/batch/purge-keys", ["shop/env", "shop/gone"])).body).toMatchObject({
    changed: 2,
  });
  expect(cluster.audit.at(-1)).toMatchObject({
    call: "POST /api/v1/batch/purge-keys",
    names: ["shop/env", "shop/gone"],
    outcome: "ok",
  });
  expect(await countLeaks()).toBe(0);
});

test("after a purge, only a watch that needs an erased value starts again", async () => {
  const other = await set("bank/limit", "1");
  const old = await set("mail/env", MARKER);
  const current = await set("mail/env", "new");
  await asRoot("POST", "/api/v1/batch/purge-keys", ["mail/env"]);
  const received = async (query: string) => {
    const data = (await asRoot<WatchChanges>("GET", `/api/v1/watch/changes?waitMs=0&${query}`)).body;
    return data.compacted ? "compacted" : data.events.map(({ logId }) => logId);
  };
  expect(await received("prefix=bank/&from=0&previous=true")).toEqual([other]);
  expect(await received(`prefix=mail/&from=${current}&previous=true`)).toEqual([]);
  expect(await received(`prefix=mail/&from=${old}`)).toEqual([current]);
  expect(await received(`prefix=mail/&from=${other}`)).toBe("compacted");
  // A watch that reads its state in pages asks for `previous`, with which it rolls later pages back.
  expect(await received(`prefix=mail/&from=${old}&previous=true`)).toBe("compacted");
});
