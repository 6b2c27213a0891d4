// Parses the JSON that users write. It can have comments and trailing commas, and no key twice, because one value would be lost.

import { LIMITS } from "@dister/types";
import { type Node, type ParseError, parseTree, printParseErrorCode } from "jsonc-parser";
import { invalidFile, lineAt } from "../text/file-text.ts";

export interface JsonFileOptions {
  /** Keys that differ only in case and underscores are the same, as in the files of nodes and of Consul. */
  readonly isLoose?: boolean;
  /** The line of the file in which the text starts; default: 1. */
  readonly firstLine?: number;
  /** A text with only comments and white space gives undefined, instead of an error. */
  readonly mayBeEmpty?: boolean;
  /** Refuses comments and trailing commas, for a value that other programs will parse. */
  readonly isPlain?: boolean;
  /** Converts a number as it is written; default: `Number`, which rounds. */
  readonly numberOf?: (written: string) => unknown;
}

interface Source extends JsonFileOptions {
  readonly text: string;
  readonly file: string;
}

/** Matches the names of the objects whose keys the user chooses. Their spelling always matters. */
const USERS_MAP = /^(?:meta|nodemeta|headers?|taggedaddresses)$/;
const PATH_CHARS_MAX = 200;
const TOO_DEEP = `it has more than ${LIMITS.jsonDepthMax} levels of objects and lists`;

/**
 * @param file - the name of the file in errors, which quote no value.
 * @throws DisterError `DISTER_ERR_INVALID` with the line.
 */
export function parseJsonFile(text: string, file: string, options: JsonFileOptions = {}): unknown {
  const source = { text, file, ...options };
  const tree = treeOf(source);
  return tree && contentOf(tree, [], source);
}

function treeOf(source: Source): Node | undefined {
  const { text, file, mayBeEmpty = false, isPlain = false } = source;
  const errors: ParseError[] = [];
  let tree: Node | undefined;
  try {
    tree = parseTree(text, errors, {
      allowTrailingComma: !isPlain,
      disallowComments: isPlain,
      allowEmptyContent: mayBeEmpty,
    });
  } catch {
    // The parser is recursive, and has run out of stack.
    throw invalidFile(file, TOO_DEEP);
  }
  if (errors[0] === undefined) return tree;
  const { error, offset } = errors[0];
  const column = offset - text.slice(0, offset).lastIndexOf("\n");
  const problem = printParseErrorCode(error)
    .replaceAll(/(?<=[a-z])(?=[A-Z])/g, " ")
    .toLowerCase();
  throw invalidFile(file, `invalid JSON in line ${lineOf(source, offset)}, column ${column}: ${problem}`);
}

/** @param path - the keys of the enclosing objects, and undefined for each list. */
function contentOf(node: Node, path: readonly (string | undefined)[], source: Source): unknown {
  if (node.type === "number" && source.numberOf)
    return source.numberOf(source.text.slice(node.offset, node.offset + node.length));
  if (node.children === undefined) return node.value;
  if (path.length >= LIMITS.jsonDepthMax) throw invalidFile(source.file, TOO_DEEP);
  if (node.type === "array") return node.children.map((item) => contentOf(item, [...path, undefined], source));
  const properties = node.children.map(({ children }) => children as [key: Node, value: Node]);
  assertDistinct(
    properties.map(([key]) => key),
    path.filter((name) => name !== undefined),
    source,
  );
  return Object.fromEntries(
    properties.map(([key, value]) => [key.value, contentOf(value, [...path, key.value], source)]),
  );
}

function assertDistinct(keys: readonly Node[], path: readonly string[], source: Source): void {
  const isLoose = source.isLoose && !USERS_MAP.test(loose(path.at(-1) ?? ""));
  const offsets = new Map<string, number>();
  for (const { value: name, offset } of keys) {
    const key = isLoose ? loose(name) : name;
    const earlier = offsets.get(key);
    offsets.set(key, offset);
    if (earlier === undefined) continue;
    const [first, second] = [lineOf(source, earlier), lineOf(source, offset)];
    const place = first === second ? `line ${first}` : `lines ${first} and ${second}`;
    const shown = JSON.stringify([...path, name].join(".").slice(0, PATH_CHARS_MAX));
    throw invalidFile(source.file, `${shown} is set twice, in ${place}. Merge the two, or remove one`);
  }
}

function lineOf({ text, firstLine = 1 }: Source, offset: number): number {
  return firstLine - 1 + lineAt(text, offset);
}

function loose(name: string): string {
  return name.replaceAll("_", "").toLowerCase();
}
