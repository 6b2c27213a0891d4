import { type KvRecord, LIMITS } from "@dister/types";
import type { KeyCommand } from "@dister/types/internal";
import { convert, text, uint, wrongType } from "../codec/codec.ts";
import { list, pair, struct } from "../codec/composite.ts";
import { type ApplyContext, type CommandDefinitions, conflict } from "../core/command.ts";
import { KEY } from "../core/fields.ts";
import { Demand } from "../core/ledger.ts";
import { deleteKeys, demandKey, type KeysState, purgeKey, putKey } from "./key-changes.ts";

/** A signed integer in zigzag encoding: 0, -1, 1, -2, … are written as 0, 1, 2, 3, … */
const STEP = convert(uint(2e15), {
  pack(by: number) {
    if (!Number.isInteger(by) || Math.abs(by) > 1e15) throw wrongType(by, "an integer from -10^15 to 10^15");
    return Math.abs(2 * by) - Number(by < 0);
  },
  unpack: (packed) => (packed % 2 === 0 ? packed / 2 : -(packed + 1) / 2),
});

export const KEY_COMMANDS: CommandDefinitions<KeyCommand["type"], KeysState> = {
  kvSet: {
    tag: 1,
    codec: struct({ pairs: list(pair(KEY, text(0, LIMITS.valueBytesMax)), LIMITS.keysPerWriteMax) }),
    grows: "keys",
    apply({ pairs }, context) {
      // A map keeps the first position and the last value of a repeated key.
      const distinct = pairs.length === 1 ? pairs : [...new Map(pairs)];
      assertRoom(context, distinct);
      for (const [key, value] of distinct) putKey(context, { key, value });
      return distinct.length;
    },
  },
  kvDelete: {
    tag: 2,
    codec: struct({ keys: list(KEY, LIMITS.keysPerWriteMax) }),
    grows: "nothing",
    apply: ({ keys }, context) => deleteKeys(context, keys),
  },
  kvPurge: {
    tag: 23,
    codec: struct({ keys: list(KEY, LIMITS.keysPerWriteMax) }),
    grows: "nothing",
    apply({ keys }, context) {
      context.state.history.needsNewDatabase = true;
      return keys.reduce((erased, key) => erased + purgeKey(context, key), 0);
    },
  },
  kvAdd: {
    tag: 16,
    codec: struct({ key: KEY, by: STEP }),
    grows: "keys",
    returnsRecords: () => true,
    apply({ key, by }, context) {
      const { keys } = context.state;
      const previous = keys.get(key);
      const sum = countOf(previous) + by;
      if (!Number.isSafeInteger(sum)) {
        const reason = `key '${key}' must have an integer below 2^53, before and after adding ${by}`;
        throw conflict("integerValue", reason, { key });
      }
      assertRoom(context, [[key, String(sum)]]);
      putKey(context, { ...previous, key, value: String(sum) });
      return { changed: 1, records: [keys.get(key)!] };
    },
  },
};

/**
 * Throws if writing these keys would exceed a quota.
 * @param pairs - keys and values; no key may occur twice.
 * @throws Rejection `DISTER_ERR_QUOTA`.
 */
function assertRoom(context: ApplyContext<KeysState>, pairs: readonly (readonly [string, string])[]): void {
  const { state, caller } = context;
  if (caller === undefined) return;
  const demand = new Demand();
  for (const [key, value] of pairs) {
    const previous = state.keys.get(key);
    demandKey(demand, previous, { key, value, owner: previous?.owner ?? caller });
  }
  demand.assertRoom(context);
}

/** Returns NaN for a value that is not an exact integer. */
function countOf(record: KvRecord | undefined): number {
  if (record === undefined) return 0;
  const isInteger = record.encoding === undefined && /^-?\d{1,16}$/.test(record.value);
  return isInteger && Number.isSafeInteger(Number(record.value)) ? Number(record.value) : Number.NaN;
}
