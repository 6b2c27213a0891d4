import { isUtf8 } from "node:buffer";
import { folderOf, type KvPageQuery } from "@dister/model/keys";
import {
  type Command,
  type CommandOutcome,
  DisterError,
  type KeyVersion,
  type KvRecord,
  LIMITS,
  logIdIndex,
  type StateReader,
} from "@dister/types";
import {
  type Comparison,
  type Consistency,
  conflict,
  onlyReads,
  operationName,
  type TxnCommand,
  type WatchTarget,
} from "@dister/types/internal";
import type { WaitingRead } from "@dister/types/internal/api";
import { asBuffer } from "@dister/types/internal/platform";
import type { KvWriteQuery } from "@dister/types/internal/schemas";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { charsOf, isSmall } from "../../dispatch/json-chunks.ts";
import { Shared, WeakValues } from "../../dispatch/shared.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Reads } from "../../gateway/reads.ts";
import { type KvPage, readPage } from "../watches/key-page.ts";
import type { MemberWatches } from "../watches/member-watches.ts";
import { deleteCommand, setCommand } from "./commands.ts";

interface KeyParts {
  readonly state: StateReader;
  readonly reads: Reads;
  readonly writes: Writes;
  readonly watches: Pick<MemberWatches, "beforeRead">;
}

interface ReadQuery extends WaitingRead {
  readonly consistency: Consistency;
  readonly maxStaleMs?: number | undefined;
}

type KeyQuery = ReadQuery & { readonly key: string };

export function keyHandlers({ state, reads, writes, watches }: KeyParts): Handlers<"kv" | "counter" | "txn"> {
  const read = async <T>(target: WatchTarget, query: ReadQuery, call: Call, take: () => T): Promise<T> => {
    const waiting = watches.beforeRead(target, query, call);
    if (waiting !== undefined) await waiting;
    await reads.ready(query.consistency, query.maxStaleMs);
    // Long polls always take a turn. One change can wake thousands of them, and all would see an idle node before the first has
    // run.
    if (query.from !== undefined || call.isBusy) await call.turn();
    return call.accept(reads.answer(take(), query.consistency), query.maxStaleMs);
  };
  const readKey = async (query: KeyQuery, call: Call) =>
    found(await read({ type: "key", name: query.key }, query, call, () => state.kv(query.key)), query.key);
  const polled = new WeakValues<Shared<unknown>>();
  /** Lets long polls with the same large result send the same bytes. @param version - returns values that identify the result. */
  const shared = <T>(value: T, { from }: ReadQuery, version: () => unknown[]): T | Shared<unknown> => {
    if (from === undefined || isSmall(value)) return value;
    const name = JSON.stringify(version());
    return (polled.get(name) ?? polled.set(name, new Shared(value, charsOf(value)))).addReply();
  };
  const readValue = async ({ query }: { query: KeyQuery }, call: Call) => {
    const record = await readKey(query, call);
    return shared(replyWithValue(record, call), query, () => ["value", query.key, record.modifyIndex]);
  };
  const readKeys = (page: KvPageQuery, query: ReadQuery, call: Call) =>
    read({ type: "prefix", name: page.prefix }, query, call, () => readPage(state, page));

  /** Runs a transaction that only reads. It needs neither a log entry nor a request id. */
  const readTxn = async (txn: TxnCommand, call: Call) => {
    await reads.ready("linearizable");
    if (call.isBusy) await call.turn();
    call.auth.confirm();
    return call.accept(reads.answer(state.readTxn(txn), "linearizable"));
  };

  const writeOrConflict = async (command: Command, call: Call) => {
    const { logId, changed, failed } = await writes.write(command, call);
    if (failed !== undefined) throw conflictOf((command as TxnCommand).compare[failed]!, state);
    return "ttlMs" in command ? { logId, changed, lease: logId } : { logId, changed };
  };
  const set = async (pairs: readonly (readonly [string, string])[], query: KvWriteQuery, call: Call) => {
    const written = await writeOrConflict(setCommand(pairs, query), call);
    return Object.assign(written, { modifyIndex: logIdIndex(written.logId) });
  };

  return {
    "kv.value": readValue,
    "kv.get": async ({ query }, call) => {
      const record = await readKey(query, call);
      return shared(record, query, () => ["record", query.key, record.modifyIndex]);
    },
    "kv.history": ({ query }, call) =>
      read({ type: "key", name: query.key }, query, call, () => ({
        current: state.kv(query.key) ?? null,
        versions: state
          .kvVersions(query.key)
          .slice(-(query.limit ?? LIMITS.keyVersionsMax))
          .reverse()
          .map(viewVersion),
      })),
    "kv.list": async ({ query }, call) => {
      const { prefix = "", after = "", limit = LIMITS.pageKeysMax, separator, contains } = query;
      const page = { prefix, after, limit, separator, contains };
      const result = await readKeys(page, query, call);
      return shared(viewPage(result, page), query, () => [page, ...pageVersion(result)]);
    },
    "kv.setMany": ({ query, body }, call) => set(body, query, call),
    "kv.deleteMany": ({ query, body }, call) => writeOrConflict(deleteCommand(body, query), call),
    "kv.purge": ({ body: keys }, call) => writeOrConflict({ type: "kvPurge", keys }, call),

    "kv.set": ({ query: { key, ...query }, body }, call) => {
      const bytes = asBuffer(body);
      if (isUtf8(bytes) && !bytes.includes(0)) return set([[key, bytes.toString()]], query, call);
      return set([[key, bytes.toString("base64")]], { ...query, encoding: "base64" }, call);
    },
    "kv.delete": ({ query: { key, ...query } }, call) => writeOrConflict(deleteCommand([key], query), call),

    "counter.add": async ({ query, body }, call) => {
      const { logId, changed, records } = await writes.write({ type: "kvAdd", ...query, ...body }, call);
      return { logId, changed, modifyIndex: logIdIndex(logId), value: Number(records![0]!.value) };
    },

    "txn.run": async ({ body: command }, call) => {
      await assertIndexes(command, { state, reads });
      const outcome = await (onlyReads(command) ? readTxn(command, call) : writes.write(command, call));
      const ran = outcome.failed === undefined ? command.then : command.else;
      call.auth.changed = ran.filter(({ type }) => type !== "get").map(operationName);
      return viewTxn(command, outcome);
    },
  };
}

/**
 * Refuses an index that the cluster has not reached, unless it is compared for equality. Such a number is probably a log id,
 * with which `<` and `!=` would be true whatever has happened to the key.
 */
async function assertIndexes({ compare }: TxnCommand, { state, reads }: Pick<KeyParts, "state" | "reads">) {
  const isAhead = ({ field, is, to }: Comparison) =>
    (field === "createIndex" || field === "modifyIndex") &&
    is !== "=" &&
    Number(to) > logIdIndex(state.appliedLogId()) + 1;
  if (!compare.some(isAhead)) return;
  await reads.ready("linearizable");
  const at = compare.findIndex(isAhead);
  if (at < 0) return;
  const { field, to: got } = compare[at]!;
  const allowed = "an index that the cluster has reached, such as the modifyIndex of a key; a log id is no index";
  throw new DisterError("DISTER_ERR_INVALID", { field: `compare.${at}.${field}`, got, allowed });
}

/** Returns the record of a key. @throws DisterError `DISTER_ERR_KEY_NOT_FOUND` if there is none. */
export function found(record: KvRecord | undefined, key: string): KvRecord {
  if (record === undefined) throw new DisterError("DISTER_ERR_KEY_NOT_FOUND", { key });
  return record;
}

/** Returns the value of a key. If the value is binary, adds its `encoding` to the reply. */
export function replyWithValue({ value, encoding }: KvRecord, call: Call): string {
  if (encoding !== undefined) call.metadata = { ...call.metadata, encoding };
  return value;
}

function viewTxn(command: TxnCommand, { logId, changed, failed, records = [] }: CommandOutcome) {
  const succeeded = failed === undefined;
  const hasPut = (succeeded ? command.then : command.else).some(({ type }) => type === "put");
  return {
    succeeded,
    ...(!succeeded && { failed }),
    logId,
    changed,
    ...(hasPut && { modifyIndex: logIdIndex(logId) }),
    ...(succeeded && command.ttlMs !== undefined && { lease: logId }),
    results: records,
  };
}

function viewVersion({ untilMs, ...version }: KeyVersion) {
  return { ...version, until: new Date(untilMs).toISOString() };
}

function viewPage({ records, more, examined }: KvPage, query: KvPageQuery) {
  const next = more ? (examined ?? records.at(-1)!.key) : null;
  const items = records.filter(({ key }) => folderOf(key, query) === undefined);
  if (query.separator === undefined) return { items, next };
  return { items, folders: records.flatMap(({ key }) => folderOf(key, query) ?? []), next };
}

/**
 * Returns values that change whenever the page does. A new or changed key raises the highest index, and a deletion changes the
 * number of keys or the last key.
 */
function pageVersion({ records, more, examined }: KvPage): unknown[] {
  const newest = records.reduce((index, { modifyIndex }) => Math.max(index, modifyIndex), 0);
  return [newest, records.length, records.at(-1)?.key, more, examined];
}

/** Builds the error for a conditional write whose comparison is false. It names the parameter that the comparison came from. */
export function conflictOf({ field, name, to }: Comparison, state: Pick<StateReader, "kv">): DisterError {
  if (field === "token") return conflict("fence", `lock '${name}' is not held with token ${to}`, { lock: name });
  if (field === "createIndex") return conflict("ifAbsent", `key '${name}' exists`, { key: name });
  const reason = `key '${name}' has modifyIndex ${state.kv(name)?.modifyIndex ?? 0}, expected ${to}`;
  return conflict("ifModifyIndex", reason, { key: name });
}
