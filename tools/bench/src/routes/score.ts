// Fills the routes of an application with values, and scores the names that a rule gives to the resulting paths.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Rule } from "./rules.ts";

export const LISTS = ["redmine", "gitea-api", "django-admin", "languages"].map((name) =>
  join(import.meta.dirname, "lists", `${name}.txt`),
);

const LOWER = "abcdefghijklmnopqrstuvwxyz";
const HEX = "0123456789abcdef";
const BASE64URL = `${LOWER}${LOWER.toUpperCase()}0123456789-_`;
const SAMPLES = 6;
/** In a list, each parameter is named after the kind of its values. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  ":id": ["7", "42", "305", "9000", "77123", "1048576"],
  ":slug": ["ecookbook", "dotfiles", "blue-shirt", "how-to-bake-bread", "käsekuchen", "web2"],
  ":user": ["alice", "james", "bob42", "john.smith", "acme-corp", "MariaG"],
  ":title": ["Start_page", "Installation", "FAQ", "HowTo", "Übersicht", "Plan_2025"],
  ":version": ["v1.2.0", "1.0.3", "v2.0.0-rc1", "2024.05", "0.9", "nightly"],
  ":file": ["salaries.pdf", "minutes.pdf", "Scan_01.pdf", "my-cv.pdf", "offer2.pdf", "prüfung.pdf"],
  "*path": ["README.md", "Makefile", "src/main.c", "docs/intro.md", "lib/models/pet.rb", "vendor"],
  ":hash": tokens(HEX, 40, SAMPLES),
  ":token": tokens(BASE64URL, 22, SAMPLES),
};
const PARAMETER = /[:*][a-z]+/g;

export const TOKENS = {
  "32 hex": tokens(HEX, 32, 1_000),
  "22 base64": tokens(BASE64URL, 22, 1_000),
  "16 letters": tokens(LOWER, 16, 1_000),
  "8 base64": tokens(BASE64URL, 8, 1_000),
  "8 letters": tokens(LOWER, 8, 1_000),
};
const TOKEN_PREFIXES = ["/", "/api/", "/invite/", "/account/confirm/", "/reset/12/", "/2024/05/"];

/** Reads a file with lines such as `GET /projects/:slug/issues`. */
export function readList(file: string): string[] {
  return readFileSync(file, "utf8")
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"));
}

export function samplesOf(route: string): { method: string; path: string; values: string[] }[] {
  const [method = "", template = ""] = route.split(" ");
  return Array.from({ length: SAMPLES }, (_, index) => ({
    method,
    path: encodeURI(template.replace(PARAMETER, (kind) => VALUES[kind]![index]!)),
    values: (template.match(PARAMETER) ?? []).flatMap((kind) => VALUES[kind]![index]!.split("/")),
  }));
}

/** Returns the number of routes that share no name with another route. */
export function apartCount(rule: Rule, routes: readonly string[]): number {
  const named = routes.map((route) =>
    samplesOf(route).map(({ method, path }) => ({ route, name: rule(method, path) })),
  );
  const byName = Map.groupBy(named.flat(), ({ name }) => name);
  return named.filter((samples) =>
    samples.every(({ name, route }) => byName.get(name)!.every((other) => other.route === route)),
  ).length;
}

/** Returns the fraction of the paths with a parameter whose name contains a value. */
export function unmergedFraction(rule: Rule, routes: readonly string[]): number {
  const samples = routes.flatMap(samplesOf).filter(({ values }) => values.length > 0);
  return samples.filter(({ method, path, values }) => hasValue(rule(method, path), values)).length / samples.length;
}

function hasValue(name: string, values: readonly string[]): boolean {
  return name.split("/").some((segment) => values.includes(segment));
}

/** Returns the fraction of the tokens that stay in a name, over six positions in a path. */
export function keptFraction(rule: Rule, all: readonly string[]): number {
  const kept = TOKEN_PREFIXES.flatMap((prefix) => all.filter((token) => rule("GET", prefix + token).includes(token)));
  return kept.length / (all.length * TOKEN_PREFIXES.length);
}

/** Returns the same random tokens in every run. */
function tokens(alphabet: string, length: number, count: number): string[] {
  return Array.from({ length: count }, (_, index) => {
    const bytes = createHash("sha512").update(String(index)).digest().subarray(0, length);
    return Array.from(bytes, (byte) => alphabet[byte % alphabet.length]).join("");
  });
}
