import { commandStateVersion } from "@dister/store/internal";
import type { TxnCommand } from "@dister/types/internal";
import { expect, test } from "vitest";
import { withoutFieldsOfVersion6 } from "./version-5-commands.ts";

test.each(["viaConsul", "mayUseReserve"])("the mark %s needs state version 6, and is left out before", (mark) => {
  const txn: TxnCommand = { type: "txn", compare: [], then: [{ type: "put", key: "k", value: "v" }], else: [] };
  const marked = { ...txn, [mark]: true };
  expect(commandStateVersion(marked)).toBe(6);
  expect(withoutFieldsOfVersion6(marked)).toStrictEqual(txn);
});
