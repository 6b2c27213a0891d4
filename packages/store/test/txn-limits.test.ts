import { type Command, LIMITS } from "@dister/types";
import type { TxnOperation } from "@dister/types/internal";
import { expect, test } from "vitest";
import { commandEntry, drain, open, setEntry } from "./harness.ts";

const txn = (...then: TxnOperation[]): Command => ({ type: "txn", compare: [], then, else: [] });

test("a transaction at the limit of deleted keys applies completely or not at all", async () => {
  const store = await open();
  await store.apply([
    setEntry(1, ...Array.from({ length: LIMITS.keysPerWriteMax }, (_, at) => [`p/${at}`, ""] as const)),
  ]);
  const put = { type: "put", key: "p/new", value: "" } as const;
  const all = { type: "deletePrefix", prefix: "p/" } as const;
  const [refused] = await store.apply([commandEntry(2, txn(put, all, all))]);
  expect([refused!.error?.code, store.kvCount()]).toEqual(["DISTER_ERR_INVALID", LIMITS.keysPerWriteMax]);
  const [applied] = await store.apply([commandEntry(3, txn(put, all))]);
  expect([applied!.error, store.kvCount()]).toEqual([undefined, 0]);
});

test("a session that never confirms its results leaves a snapshot that can be restored", async () => {
  const store = await open();
  await store.apply([setEntry(1, ["k", "\u0001".repeat(60_000)])]);
  const get = async (requestId: string) => {
    const [outcome] = await store.apply([
      commandEntry(store.applied().index + 1, txn({ type: "get", key: "k" }), { requestId }),
    ]);
    return outcome!.error?.code;
  };
  for (let number = 2; number < 40; number++) await get(`s~${number}~1`);
  expect([await get("s~40~1"), await get("s~1~1")]).toEqual(["DISTER_ERR_BUSY", undefined]);
  const source = await store.snapshot();
  const sink = await (await open()).restore(source.position, source.membership);
  for (const chunk of await drain(source)) await sink.write(chunk);
  await sink.commit();
  expect(await get("s~40~40")).toBeUndefined();
});
