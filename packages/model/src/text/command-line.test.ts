import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { commandLine, putCommand } from "./command-line.ts";

test("a shell passes on the arguments of a command line unchanged", () => {
  const args = ["--api", "it's $(id) `id`;\n*", "", "~"];
  const script = `dister() { printf '%s|' "$@"; }; ${commandLine("kv", ...args)}`;
  expect(execFileSync("sh", ["-c", script], { encoding: "utf8" })).toBe(`kv|--|${args.join("|")}|`);
});

const TEXTS = [
  "",
  "-",
  "--",
  "-x\n%",
  "@file",
  "a\r\n\tb",
  "'\"$(echo a)`echo b`\\n!\u001B1",
  "##[error]",
  "ü\u202E\u00A0",
];

function run(shell: string, dister: string, line: string): string {
  expect(line).not.toMatch(/[\p{Cc}\p{Cf}]|##\[/u);
  return execFileSync(shell, ["-c", `dister() { ${dister}; }; ${line}`], { encoding: "utf8" });
}

test.each([...TEXTS.map((text) => ["sh", text]), ["bash", "a'\nb\n\n"], ["bash", "\n"]])(
  "%s passes on %j as an operand and as the value of an option",
  (shell, text) => {
    const line = commandLine("kv", text, { name: text, flag: true, off: false });
    const option = text.startsWith("-") ? [`--name=${text}`, "--flag"] : ["--name", text, "--flag"];
    const words = /^-./.test(text) ? [...option, "--", text] : [text, ...option];
    expect(run(shell, `printf '%s|' "$@"`, line)).toBe(`kv|${words.join("|")}|`);
  },
);

test.each([...TEXTS, "line\n\n", "a\0b"])("the command for the value %j stores that value", (value) => {
  const put = `shift $(($# - 1)); case $1 in -) cat;; @*) echo file;; *) printf %s "$1";; esac`;
  expect(run("sh", put, putCommand("key", value, {}))).toBe(value);
});

test("a value that is too long for an argument goes through standard input", () => {
  expect(putCommand("key", "a".repeat(200_000), {})).toMatch(/ \| dister kv put key -$/);
});
