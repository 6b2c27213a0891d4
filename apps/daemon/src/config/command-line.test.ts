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
  [["--Secret", "--MinNode=3"], "invalid --Secret: got nothing, expected a value"],
  [["recove"], "invalid recove: got an unknown command, expected --key=value, or restore, inspect"],
  [["reset", "--yes=no"], "invalid --yes: got a value, expected no value"],
  [["reset", "--accept-damage"], "invalid --accept-damage: got an unknown flag"],
  [["restore", "--form", "x"], "invalid --form: got an unknown flag, expected --from"],
  [["inspect", "--SavePath=x"], "invalid --SavePath: got an unknown flag"],
  [["--Group"], "invalid --Group: got nothing, expected a value"],
])("%j is an invalid command line", (argv, message) => {
  expect(() => parseCommandLine(argv)).toThrow(message);
});
