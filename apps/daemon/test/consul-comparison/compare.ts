import { isDeepStrictEqual } from "node:util";
import type { Exchange } from "./recorder.ts";

/** The first of these that an element of a list has identifies it, together with its node. */
const IDENTIFIERS = ["CheckID", "ServiceID", "Key", "Name", "ID"];
const VALUE_CHARS_MAX = 300;

/** One line for each value that differs: `request | field | value of Consul | value of dister`. */
export function differencesOf(consul: readonly Exchange[], dister: readonly Exchange[]): string[] {
  return consul.flatMap(({ request, reply }, at) => {
    const other = dister[at]!.reply;
    // With another status, the rest differs anyway.
    const fields = reply["status"] === other["status"] ? Object.keys({ ...reply, ...other }) : ["status"];
    return fields.flatMap((field) => compare(field, reply[field], other[field])).map((one) => `${request} | ${one}`);
  });
}

function compare(field: string, consul: unknown, dister: unknown): string[] {
  if (isDeepStrictEqual(consul, dister)) return [];
  if (Array.isArray(consul) && Array.isArray(dister)) return compareLists(field, consul, dister);
  if (!isObject(consul) || !isObject(dister)) return [`${field} | ${textOf(consul)} | ${textOf(dister)}`];
  return Object.keys({ ...consul, ...dister }).flatMap((name) =>
    compare(`${field}.${name}`, consul[name], dister[name]),
  );
}

function compareLists(field: string, consul: readonly unknown[], dister: readonly unknown[]): string[] {
  const first = byIdentity(consul);
  const second = byIdentity(dister);
  const values = [...new Set([...first.keys(), ...second.keys()])].flatMap((id) =>
    compare(`${field}[${id}]`, first.get(id), second.get(id)),
  );
  const orders = [[...first.keys()].filter((id) => second.has(id)), [...second.keys()].filter((id) => first.has(id))];
  return isDeepStrictEqual(orders[0], orders[1]) ? values : [...values, `${field} order | ${orders.join(" | ")}`];
}

function byIdentity(list: readonly unknown[]): Map<string, unknown> {
  const elements = new Map<string, unknown>();
  for (const element of list) {
    let id = identityOf(element);
    while (elements.has(id)) id += "+";
    elements.set(id, element);
  }
  return elements;
}

function identityOf(element: unknown): string {
  if (!isObject(element)) return String(element);
  const { Node, Service, KV } = element;
  if (isObject(KV)) return identityOf(KV);
  if (isObject(Node) && isObject(Service)) return identityOf({ ...Service, Node: Node["Node"] });
  const id = IDENTIFIERS.map((name) => element[name]).find((value) => value && value !== "(id)");
  return [Node, id].filter((one) => typeof one === "string").join("/");
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function textOf(value: unknown): string {
  return JSON.stringify(value)?.slice(0, VALUE_CHARS_MAX) ?? "missing";
}
