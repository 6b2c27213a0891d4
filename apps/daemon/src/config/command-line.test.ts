import { expect, test } from "vitest";
import { parseCommandLine } from "./command-line.ts";

test("a command line without a command runs a node", () => {
  for (const argv of [[], ["--MinNode=3"], ["-h"]]) expect(parseCommandLine(argv).command).toBeUndefined();
});

test("a command accepts its own flags and configuration flags, in any case and with dashes", () => {
  const argv = ["recover", "--Yes", "--SavePath", "x", "--accept-damage", "--AcceptDamage", "--json", "--Min-Node=3"];
  expect(parseCommandLine(argv)).toEqual({
    command: "recover",
    options: new Map([
      ["yes", ""],
      ["acceptdamage", ""],
      ["json", ""],
    ]),
    config: new Map([
      ["savepath", "x"],
      ["minnode", "3"],
    ]),
  });
  expect(parseCommandLine(["restore", "--from", "-a=b", "--cfg", "y", "--help"]).options).toEqual(
    new Map([
      ["from", "-a=b"],
      ["cfg", "y"],
      ["help", ""],
    ]),
  );
});

test("a boolean flag without a value is true", () => {
  const { config } = parseCommandLine(["--Insecure", "--RaftPort", "5200", "--Scan", "false", "--TlsStrictHosts"]);
  expect(Object.fromEntries(config)).toEqual({
    insecure: "true",
    raftport: "5200",
    scan: "false",
    tlsstricthosts: "true",
  });
});

test.each([
  [["--Secret", "--MinNode=3"], "--Secret needs a value"],
  [
    ["recove"],
    "unknown command recove. Flags have the form --key=value, and a command must come first: restore, inspect",
  ],
  [["reset", "--yes=no"], "--yes does not take a value"],
  [["reset", "--accept-damage"], "unknown flag --accept-damage"],
  [["restore", "--form", "x"], "unknown flag --form. Did you mean --from?"],
  [["inspect", "--SavePath=x"], "unknown flag --SavePath"],
  [["--Group"], "--Group needs a value"],
])("%j is an invalid command line", (argv, message) => {
  expect(() => parseCommandLine(argv)).toThrow(message);
});
