import { LIMITS } from "@dister/types";
import type { Comparison, TxnCommand, TxnOperation } from "@dister/types/internal";
import { InvalidValue } from "../codec/bytes.ts";
import { assertObject, choice, constant, convert, flag, refine, text, uint, wrongType } from "../codec/codec.ts";
import { list, optional, struct, union, type Variant } from "../codec/composite.ts";
import type { CommandDefinitions } from "../core/command.ts";
import { KEY } from "../core/fields.ts";
import { LOCK_RESERVE_VERSION } from "../core/ledger.ts";
import { KEEPING_VERSION } from "../keys/kept-attributes.ts";
import { DISCREET_HISTORY_VERSION } from "../keys/kept-versions.ts";
import { checkValueSize, GIVEN_ATTRIBUTES, MESSAGE, VALUE } from "../keys/key-attributes.ts";
import type { LeasesState } from "../leases/lease-changes.ts";
import { CLAIM_OPTIONS } from "../leases/table.ts";
import { applyTxn } from "./apply-txn.ts";

const PREFIX = text(0, LIMITS.keyBytesMax);

/** A comparison with a text or with a number. */
type PackedComparison = Omit<Comparison, "to"> & { readonly text?: string; readonly number?: number };

const PACKED_COMPARISON = refine(
  struct<PackedComparison>({
    field: choice(["value", "createIndex", "modifyIndex", "lease", "token", "lockIndex", "delay", "count"]),
    name: PREFIX,
    is: choice(["=", "!=", "<", ">"]),
    text: optional(VALUE),
    number: optional(uint()),
    encoding: GIVEN_ATTRIBUTES.encoding,
  }),
  ({ field, name, text, number, encoding }) => {
    if (name === "" && field !== "count") throw new InvalidValue("empty text", "a key or a lock").within(".name");
    const isText = field === "value";
    if (!isText && encoding !== undefined) throw new InvalidValue(encoding, "none for a number").within(".encoding");
    if (isText !== (text !== undefined) || isText === (number !== undefined)) {
      throw new InvalidValue("another type", isText ? "a text" : "a number").within(".to");
    }
  },
);

const COMPARISON = convert<Comparison, PackedComparison>(PACKED_COMPARISON, {
  pack(comparison) {
    assertObject(comparison);
    const { to, ...rest } = comparison;
    if (typeof to === "string") return { ...rest, text: to };
    if (typeof to === "number") return { ...rest, number: to };
    throw wrongType(to, "a text or a number").within(".to");
  },
  unpack: ({ text, number, ...rest }) => ({ ...rest, to: text ?? number! }),
});

const PUT = struct<Variant<TxnOperation, "put">>({
  key: KEY,
  value: VALUE,
  ...GIVEN_ATTRIBUTES,
  message: optional(MESSAGE),
  autoPurge: optional(constant(true)),
  keeps: optional(constant(true)),
});

const OPERATIONS = list(
  union<TxnOperation>({
    put: { tag: 0, codec: refine(PUT, checkValueSize) },
    delete: { tag: 1, codec: struct({ key: KEY }) },
    deletePrefix: { tag: 2, codec: struct({ prefix: PREFIX }) },
    get: { tag: 3, codec: struct({ key: KEY }) },
    lock: { tag: 4, codec: struct({ name: KEY, ...CLAIM_OPTIONS, waits: flag }) },
    unlock: { tag: 5, codec: struct({ name: KEY, lease: uint(), isForced: optional(constant(true)) }) },
  }),
  LIMITS.keysPerWriteMax,
);

/** The TTL of a lease that a transaction creates. It cannot be 0, because only `leaseAdd` can create a lease that never expires. */
const TTL = refine(uint(LIMITS.leaseTtlMsMax), (ttlMs) => {
  if (ttlMs === 0) throw new InvalidValue("0", `an integer from 1 to ${LIMITS.leaseTtlMsMax}`);
});

export const TXN_COMMANDS: CommandDefinitions<"txn", LeasesState> = {
  txn: {
    tag: 9,
    since(command) {
      if (command.mayUseReserve) return LOCK_RESERVE_VERSION;
      if (command.viaConsul) return DISCREET_HISTORY_VERSION;
      return [...command.then, ...command.else].some((operation) => "keeps" in operation) ? KEEPING_VERSION : 1;
    },
    codec: struct({
      // A conditional write needs up to two comparisons for each key, and one for its fencing token.
      compare: list(COMPARISON, 2 * LIMITS.keysPerWriteMax + 1),
      then: OPERATIONS,
      else: OPERATIONS,
      ttlMs: optional(TTL),
      viaConsul: optional(constant(true)),
      mayUseReserve: optional(constant(true)),
    }),
    grows(command) {
      if (!hasOperation(command, "put")) return "nothing";
      return command.mayUseReserve ? "elections" : "keys";
    },
    returnsRecords: (command) => hasOperation(command, "get"),
    apply: applyTxn,
  },
};

function hasOperation(command: Pick<TxnCommand, "then" | "else">, type: TxnOperation["type"]): boolean {
  return [command.then, command.else].some((operations) => operations.some((operation) => operation.type === type));
}
