import { type KeyCommand, type KvRecord, LIMITS } from "@dister/types";
import { convert, text, uint } from "../codec/codec.ts";
import { list, pair, struct } from "../codec/composite.ts";
import { busy, type CommandDefinitions, Rejection } from "../core/command.ts";
import { KEY } from "../core/fields.ts";
import { deleteKeys, type KeysState, putKey } from "./key-changes.ts";

/** 0, -1, 1, -2, … are written as 0, 1, 2, 3, … */
const STEP = convert(uint(2e15), {
  pack: (by: number) => (Number.isInteger(by) ? Math.abs(2 * by) - Number(by < 0) : Number.NaN),
  unpack: (packed) => (packed % 2 === 0 ? packed / 2 : -(packed + 1) / 2),
});

type State = KeysState & { readonly requests: { readonly recordBytes: number } };

export const KEY_COMMANDS: CommandDefinitions<KeyCommand["type"], State> = {
  kvSet: {
    tag: 1,
    since: 1,
    codec: struct({ pairs: list(pair(KEY, text(0, LIMITS.valueBytesMax)), LIMITS.keysPerWriteMax) }),
    grows: "keys",
    apply({ pairs }, context) {
      // A map keeps the first position and the last value of a repeated key.
      const distinct = pairs.length === 1 ? pairs : [...new Map(pairs)];
      for (const [key, value] of distinct) putKey(context, { key, value });
      return distinct.length;
    },
  },
  kvDelete: {
    tag: 2,
    since: 1,
    codec: struct({ keys: list(KEY, LIMITS.keysPerWriteMax) }),
    grows: "nothing",
    apply: ({ keys }, context) => deleteKeys(context, keys),
  },
  kvAdd: {
    tag: 16,
    since: 1,
    codec: struct({ key: KEY, by: STEP }),
    grows: "keys",
    returnsRecords: () => true,
    apply({ key, by }, context) {
      const { keys, requests } = context.state;
      const { txnRecordsBytesMax } = LIMITS;
      if (requests.recordBytes >= txnRecordsBytesMax)
        throw busy("the size of all retained results", txnRecordsBytesMax);
      const previous = keys.get(key);
      const sum = countOf(previous) + by;
      if (!Number.isSafeInteger(sum)) {
        const reason = `key '${key}' must have an integer below 2^53, before and after adding ${by}`;
        throw new Rejection("DISTER_ERR_CONFLICT", { reason });
      }
      putKey(context, { ...previous, key, value: String(sum) });
      return { changed: 1, records: [keys.get(key)!] };
    },
  },
};

/** Returns NaN for a value that is not an exact integer. */
function countOf(record: KvRecord | undefined): number {
  if (record === undefined) return 0;
  const isInteger = record.encoding === undefined && /^-?\d{1,16}$/.test(record.value);
  return isInteger && Number.isSafeInteger(Number(record.value)) ? Number(record.value) : Number.NaN;
}
