import { afterFolder, folderOf, type KvPageQuery } from "@dister/model/keys";
import { DisterError, type KvRecord, LIMITS } from "@dister/types";
import type { AdapterReply, BackendState } from "@dister/types/internal";
import { FlagsSchema, isBase64Value, KeySchema, parseOrThrow } from "@dister/types/internal/schemas";
import { ConsulError, unsupported } from "../base/errors.ts";
import { bodyText, Fields, parseJson } from "../base/fields.ts";
import { sessionIdOf } from "../base/session-id.ts";
import type { ConsulCall } from "../calls/call.ts";
import {
  enclosed,
  json,
  jsonList,
  jsonText,
  NOT_FOUND,
  type Query,
  type RouteParts,
  type Routes,
} from "../calls/route.ts";
import type { VisiblePart } from "../calls/visible-names.ts";
import { type KvOperation, VERBS } from "./kv-plan.ts";
import { resultOfApplied, transact } from "./kv-transaction.ts";

/** Keys per page. A listing is read page by page while its client receives it. */
const PAGE_KEYS = 200;
const SMALL_CHARS = 4_096;

type VerbsByFlag = Readonly<Record<string, KvOperation["verb"]>>;
const PUT_VERBS: VerbsByFlag = { cas: "cas", acquire: "lock", release: "unlock" };
const DELETE_VERBS: VerbsByFlag = { cas: "delete-cas", recurse: "delete-tree" };

/** `/v1/kv` and `/v1/txn`. */
export function kvRoutes(parts: RouteParts): Routes {
  const { backend } = parts;
  const write = async ({ name: key, query, access, earlier }: ConsulCall, verb: KvOperation["verb"], value: Buffer) => {
    if (earlier !== undefined) return json(true);
    const number = (name: string): string => (query.has(name) ? parseOrThrow(FlagsSchema, query.get(name), name) : "0");
    const session = query.get("acquire") ?? query.get("release") ?? "";
    const operation = validated({ verb, key, value, flags: number("flags"), index: Number(number("cas")), session });
    const [error] = (await transact(backend, access, [operation])).errors;
    if (error?.isInvalidSession) throw new ConsulError(500, error.What);
    return json(error === undefined);
  };
  return {
    "GET kv/": (call) => (call.query.has("keys") || call.query.has("recurse") ? prefixQuery : keyQuery)(call, parts),
    "PUT kv/": async (call) =>
      write(call, verbOf(call, PUT_VERBS) ?? "set", await call.body(LIMITS.consulValueBytesMax)),
    "DELETE kv/": (call) => write(call, verbOf(call, DELETE_VERBS) ?? "delete", Buffer.alloc(0)),
    "PUT txn": async (call) => {
      const operations = operationsOf(bodyText(await call.body(LIMITS.consulValueBytesMax)));
      const { results, errors } =
        call.earlier === undefined
          ? await transact(backend, call.access, operations)
          : resultOfApplied(operations, call.earlier.logId);
      const Errors = errors.map(({ OpIndex, What }) => ({ OpIndex, What }));
      if (Errors.length > 0) return json({ Results: null, Errors }, 409);
      return jsonText(enclosed(['{"Results":[', '],"Errors":null}'], results, (one) => [`{"KV":${entryJson(one)}}`]));
    },
  };
}

function keyQuery({ name, query }: ConsulCall, { backend, indexes }: RouteParts): Query {
  if (name === "") throw new ConsulError(400, "Missing key name");
  let record: KvRecord | undefined;
  return {
    needs: [{ right: "kv:read", name }],
    right: "kv:read",
    target: { type: "key", name },
    index: () => {
      record = backend.state.kv(name);
      return record?.modifyIndex ?? indexes.key(name);
    },
    isSmall: () => (backend.state.kv(name)?.value.length ?? 0) < SMALL_CHARS,
    reply: () => {
      if (record === undefined) return NOT_FOUND;
      if (!query.has("raw")) return jsonText([`[${entryJson(record)}]`]);
      const headers = {
        "Content-Type": "text/plain",
        "Content-Security-Policy": "sandbox",
        "x-content-type-options": "nosniff",
      };
      return { status: 200, headers, body: Buffer.from(record.value, record.encoding) };
    },
  };
}

function prefixQuery({ name: prefix, query }: ConsulCall, { backend: { state }, indexes }: RouteParts): Query {
  return {
    right: "kv:read",
    within: prefix,
    target: { type: "prefix", name: prefix },
    index: (visible) => {
      const [first, second] = visible.below(prefix);
      // With several visible parts, use the index of the whole prefix, so that one scan suffices however many rules the caller
      // has.
      if (second !== undefined) return indexes.prefix(prefix);
      if (first === undefined) return 1;
      return first.isPrefix ? indexes.prefix(first.name) : indexes.key(first.name);
    },
    reply: (visible) => {
      const keys = state.kvFrozen(prefix);
      const parts = visible.below(prefix);
      const page = { prefix, after: "", limit: PAGE_KEYS };
      const isEmpty = recordsOf(keys, parts, { ...page, limit: 1 }).next().done;
      if (!query.has("keys")) return isEmpty ? NOT_FOUND : entries(recordsOf(keys, parts, page));
      if (isEmpty && prefix !== "") return NOT_FOUND;
      const folders = { ...page, separator: query.get("separator") || query.get("seperator") || undefined };
      return jsonList(recordsOf(keys, parts, folders), ({ key }) => [folderOf(key, folders) ?? key]);
    },
  };
}

/** Yields the keys of the sorted parts. With a separator, yields only the first key of each folder. */
function* recordsOf(
  keys: Pick<BackendState, "kvPage">,
  parts: readonly VisiblePart[],
  first: KvPageQuery,
): Generator<KvRecord> {
  let { after, limit } = first;
  for (const { name, isPrefix } of parts) {
    for (;;) {
      const records = isPrefix
        ? keys.kvPage({ prefix: name, after, limit })
        : keys.kvPage({ prefix: name, after, limit: 1 }).filter(({ key }) => key === name);
      if (records.length === 0) break;
      const folder = records.findIndex(({ key }) => folderOf(key, first) !== undefined);
      yield* folder < 0 ? records : records.slice(0, folder + 1);
      after = afterFolder(records.at(folder)!.key, first);
      // After a folder, read only one key, because the rest of a page is wasted if another folder follows.
      limit = folder < 0 ? Math.min(2 * limit, first.limit) : 1;
    }
  }
}

function entries(records: Iterable<KvRecord>): AdapterReply {
  return jsonText(enclosed(["[", "]"], records, (record) => [entryJson(record)]));
}

function entryJson({
  key,
  value,
  encoding,
  flags = "0",
  lease,
  lockIndex = 0,
  createIndex,
  modifyIndex,
}: KvRecord): string {
  const base64 = encoding === undefined ? Buffer.from(value).toString("base64") : value;
  const session = lease === undefined ? "" : `"Session":"${sessionIdOf(lease)}",`;
  // Write the flags as text, because they do not fit a JavaScript number, and the locks of Go's client compare all 64 bits.
  return (
    `{"LockIndex":${lockIndex},"Key":${JSON.stringify(key)},"Flags":${flags},` +
    `"Value":${JSON.stringify(base64 || null)},${session}"CreateIndex":${createIndex},"ModifyIndex":${modifyIndex}}`
  );
}

function verbOf({ query }: ConsulCall, verbs: VerbsByFlag): KvOperation["verb"] | undefined {
  const flags = Object.keys(verbs).filter((flag) => query.has(flag));
  if (flags.length > 1) throw new ConsulError(400, `Conflicting flags: ${flags.join(", ")}`);
  return verbs[flags[0] ?? ""];
}

function operationsOf(body: string): KvOperation[] {
  // Quote the flags before parsing, to keep all their digits. This cannot match inside a JSON string, where quotes are escaped.
  const list = parseJson(body.replaceAll(/("flags"\s*:\s*)(\d+)/gi, '$1"$2"'));
  if (!Array.isArray(list)) throw new DisterError("DISTER_ERR_BODY", { reason: "expected a list of operations" });
  const max = LIMITS.consulOperationsMax;
  if (list.length > max) {
    throw new ConsulError(413, `Transaction contains too many operations (${list.length} > ${max})`);
  }
  return list.map((one, at) => {
    const kinds = new Fields(one, String(at));
    const [fields, another] = ["KV", "Node", "Service", "Check", "Session"].flatMap((kind) => kinds.objects(kind));
    if (fields === undefined || another !== undefined || kinds.value("KV") === undefined)
      throw unsupported(`Operation ${at}`, "transactions have only KV operations");
    const verb = fields.text("Verb") ?? "";
    const value = fields.text("Value") ?? "";
    if (!Object.hasOwn(VERBS, verb)) throw fields.invalid("Verb", Object.keys(VERBS).join(", "));
    if (!isBase64Value(value)) throw fields.invalid("Value", "base64");
    return validated({
      verb: verb as KvOperation["verb"],
      key: fields.text("Key") ?? "",
      value: Buffer.from(value, "base64"),
      flags: parseOrThrow(FlagsSchema, fields.value("Flags") ?? "0", fields.pathOf("Flags")),
      index: fields.number("Index") ?? 0,
      session: fields.text("Session") ?? "",
    });
  });
}

function validated(operation: KvOperation): KvOperation {
  if (operation.key !== "") parseOrThrow(KeySchema, operation.key, "key");
  else if (!operation.verb.endsWith("-tree")) throw new ConsulError(400, "Missing key name");
  return operation;
}
