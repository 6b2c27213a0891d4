// Reads dister.json, for the daemon and for the commands that set a machine up. This is an entry of its own, because it loads zod.

import { DisterError } from "@dister/types";
import { nearest } from "@dister/types/internal/arguments";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";
import { parseJsonFile } from "./json/json-file.ts";
import { parseDuration } from "./text/duration.ts";
import { decodeText, fileProblem, invalidFile } from "./text/file-text.ts";

/** Settings with the spelling and the types of the reference, before their values are validated. */
export type ConfigTree = { [key: string]: unknown };

/** @throws DisterError `DISTER_ERR_CONFIG` if the file is malformed, or has an unknown key. */
export function parseConfigFile(bytes: Uint8Array, file: string): ConfigTree {
  const tree: ConfigTree = {};
  mergeFile(tree, writtenTree(bytes, file), CONFIG_DEFAULTS as ConfigTree, "");
  return tree;
}

function writtenTree(bytes: Uint8Array, file: string): ConfigTree {
  try {
    const content = parseJsonFile(decodeText(bytes, file), file, { isLoose: true });
    if (isTree(content)) return content;
    throw invalidFile(file, "expected an object");
  } catch (error) {
    const details = { key: file, got: fileProblem(error), allowed: "an object in JSON" };
    throw new DisterError("DISTER_ERR_CONFIG", details, { message: (error as Error).message });
  }
}

/** Finds a key without regard to case. */
export function keyOf(name: string, known: ConfigTree, path: string): string {
  const key = Object.keys(known).find((one) => one.toLowerCase() === name.toLowerCase());
  if (key !== undefined) return key;
  const close = nearest(name, Object.keys(known));
  const allowed = close === undefined ? Object.keys(known).join(", ") : `${path}${close}`;
  throw new DisterError(
    "DISTER_ERR_CONFIG",
    { key: `${path}${name}`, got: "an unknown key", allowed },
    {
      message: `unknown configuration key ${path}${name}. ${close === undefined ? `The keys are: ${allowed}` : `Did you mean ${allowed}?`}`,
    },
  );
}

export function isTree(value: unknown): value is ConfigTree {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Whether the default of a key has keys of its own, as `Ports` has. The names in `Meta` are the user's. */
export function isSection(fallback: unknown): fallback is ConfigTree {
  return isTree(fallback) && Object.keys(fallback).length > 0;
}

function mergeFile(into: ConfigTree, from: ConfigTree, known: ConfigTree, path: string): void {
  for (const [name, value] of Object.entries(from)) {
    const key = keyOf(name, known, path);
    if (isSection(known[key]) && isTree(value)) {
      const inner: ConfigTree = {};
      into[key] = inner;
      mergeFile(inner, value, known[key], `${path}${key}.`);
    } else if (typeof value === "string") setText(into, key, value, known[key]);
    else into[key] = value;
  }
}

/** Sets an existing key from text, converted to the type of its default. */
export function setByPath(into: ConfigTree, path: readonly string[], text: string): void {
  let tree = into;
  let known = CONFIG_DEFAULTS as ConfigTree;
  for (const name of path) {
    const key = keyOf(name, known, "");
    const fallback = known[key];
    if (!isSection(fallback)) return setText(tree, key, text, fallback);
    tree[key] ??= {};
    tree = tree[key] as ConfigTree;
    known = fallback;
  }
}

/** Sets a key from text; an empty text selects the default, as in the original system. */
function setText(tree: ConfigTree, key: string, text: string, fallback: unknown): void {
  const ms = key.endsWith("Ms") ? parseDuration(text) : undefined;
  if (text === "") delete tree[key];
  else if (ms !== undefined) tree[key] = Math.round(ms);
  else tree[key] = fromText(text, fallback);
}

function fromText(text: string, fallback: unknown): unknown {
  if (typeof fallback === "number") return /^-?\d{1,15}$/.test(text) ? Number(text) : text;
  if (typeof fallback === "boolean")
    return text === "true" || text === "1" ? true : text === "false" || text === "0" ? false : text;
  if (Array.isArray(fallback)) {
    return text
      .split(",")
      .map((item) => item.trim())
      .filter((item) => item !== "");
  }
  return isTree(fallback) && !isSection(fallback) ? pairsFromText(text) : text;
}

/** Reads `zone=east,rack=4`. Returns any other text as it is, which the schema then refuses. */
function pairsFromText(text: string): unknown {
  const pairs = text.split(",").map((pair) => /^([^=]+)=(.*)$/s.exec(pair.trim()));
  return pairs.every((pair) => pair !== null)
    ? Object.fromEntries(pairs.map(([, name, value]) => [name, value]))
    : text;
}
