// Reads the rules of a policy from HCL or JSON. Whatever has no translation is refused, because leaving a rule out can widen another.

import { findLimit, isExact, isReservedName } from "@dister/model/access";
import { LIMITS } from "@dister/types";
import { POLICY_RESOURCES, type PolicyRule } from "@dister/types/internal";
import { ConsulError, unsupported } from "../base/errors.ts";
import { isObject, parseJson } from "../base/fields.ts";
import { parseHcl } from "../base/hcl.ts";

type Target = Omit<PolicyRule, "access">;

/** The part of a name that an error shows. */
const NAME_CHARS_MAX = 200;
/** Leaves room for the right in front of a name, and for a star. */
const NAME_BYTES_MAX = LIMITS.keyBytesMax - "service:write *".length;
/** A string of JSON, or one character outside the strings. Each colon there belongs to one field. */
const JSON_PIECE = /"(?:[^"\\]|\\.)*"|[^"]/gy;

/** @throws DisterError that names the first rule which is invalid, or which dister cannot express. */
export function parsePolicy(text: string): PolicyRule[] {
  const body = text.trimStart().startsWith("{")
    ? parseWholeJson(text)
    : parseHcl(text.replaceAll("\r\n", "\n"), "Rules");
  const rules = fieldsOf(body, "Rules").flatMap(([word, value]) => rulesOf(word, value));
  if (rules.length > LIMITS.rulesMax) throw unsupported(`A policy with more than ${LIMITS.rulesMax} rules`, "split it");
  const limit = findLimit(rules);
  if (limit !== undefined)
    throw unsupported(`A policy in which ${limit}`, "rules only add up, so remove or narrow one of them");
  return rules;
}

function rulesOf(word: string, value: unknown): PolicyRule[] {
  if (word === "operator" || word === "acl") {
    const target = { resource: word, name: "", isPrefix: true } as const;
    return [{ ...target, access: accessOf(value, target, `${word} = ${shown(value)}`) }];
  }
  const resource = POLICY_RESOURCES.find((one) => word === one || word === `${one}_prefix`);
  if (resource === undefined || resource === "operator" || resource === "acl")
    throw unsupported(`The rule ${shown(word)}`, "it has only key, service, node, session, agent, operator, and acl");
  return fieldsOf(value, word).flatMap(([name, bodies]) => {
    const target = { resource, name, isPrefix: word !== resource };
    const start = `${word} ${shown(name)}`;
    assertName(target, start);
    return [bodies].flat().map((body) => {
      const fields = new Map(fieldsOf(body, start));
      const other = fields.keys().find((field) => field !== "policy");
      if (other !== undefined) throw unsupported(`${shown(other)} in ${start}`, "a rule has only a policy");
      const level = fields.get("policy");
      return { ...target, access: accessOf(level, target, `${start} { policy = ${shown(level)} }`) };
    });
  });
}

function accessOf(level: unknown, { resource }: Target, rule: string): PolicyRule["access"] {
  if (level === "deny") throw unsupported(rule, "rules only add up, so name what is allowed");
  if (resource === "acl" && level === "read") throw unsupported(rule, "whoever reads tokens has the right admin");
  if (level === "read" || level === "write") return level;
  // Consul tells `list` from `read` only with a setting that is off by default.
  if (level === "list" && resource === "key") return "read";
  throw new ConsulError(400, `Invalid policy: ${rule}: expected "read" or "write"`);
}

/** Refuses a name that would mean something else in a rule of ours. */
function assertName({ resource, name, isPrefix }: Target, start: string): void {
  if (Buffer.byteLength(name) > NAME_BYTES_MAX || !name.isWellFormed())
    throw unsupported(start, `a name is text of at most ${NAME_BYTES_MAX} bytes`);
  if (name === "" || (resource !== "key" && resource !== "service")) return;
  if (resource === "service" && !/^[\w.:-]+$/.test(name))
    throw unsupported(start, "the name of a service has only letters, digits, and _ . : - in a rule");
  if (resource === "service" && isReservedName("service:read", name))
    throw unsupported(start, "names that start with consul. stand for nodes, so use a rule for nodes");
  if (!/^\S.*$/.test(name) || name.endsWith("*"))
    throw unsupported(start, "a name cannot start with a space, contain a line break, or end in *");
  if (!isPrefix && !isExact(`kv:read ${name}`))
    throw unsupported(start, `a name that ends in one of / . : - _ is a prefix, so use ${resource}_prefix`);
}

/** Returns the fields of an object, or of the list of objects that blocks of HCL become. */
function fieldsOf(value: unknown, where: string): [string, unknown][] {
  const blocks = [value].flat();
  if (!blocks.every(isObject)) throw new ConsulError(400, `Invalid policy: expected a block for ${where}`);
  return blocks.flatMap((block) => Object.entries(block));
}

/** Refuses a field that occurs twice, because Consul applies both, and `JSON.parse` keeps only the last. */
function parseWholeJson(text: string): unknown {
  const countFields = (json: string): number =>
    json.matchAll(JSON_PIECE).reduce((count, [piece]) => count + (piece === ":" ? 1 : 0), 0);
  const body = parseJson(text, "the text of Rules starts with {, but");
  if (countFields(text) === countFields(JSON.stringify(body))) return body;
  throw unsupported("A policy in JSON that has a field twice in one object", "join the two");
}

function shown(value: unknown): string {
  return JSON.stringify(value ?? "").slice(0, NAME_CHARS_MAX);
}
