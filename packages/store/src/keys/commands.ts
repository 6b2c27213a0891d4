import { type KeyCommand, LIMITS } from "@dister/types";
import { text } from "../codec/codec.ts";
import { list, pair, struct } from "../codec/composite.ts";
import type { CommandDefinitions } from "../core/command.ts";
import { KEY } from "../core/fields.ts";
import { deleteKeys, type KeysState, putKey } from "./key-changes.ts";

export const KEY_COMMANDS: CommandDefinitions<KeyCommand["type"], KeysState> = {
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
};
