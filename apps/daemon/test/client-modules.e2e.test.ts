import { join } from "node:path";
import { reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { TestDirectory } from "../src/testing/test-directory.ts";

/** The sources import each package by its name. The bundle runs the same modules, but hides their names. */
const DISTERD = join(import.meta.dirname, "../src/main.ts");
const PRINT_MODULES = `data:text/javascript,import { registerHooks } from "node:module";
  registerHooks({ resolve: (name, context, next) => (console.log("imported", name), next(name, context)) });`;

test("a client node loads neither Raft, nor the log, nor the state machine, nor the code of members", async () => {
  const directory = new TestDirectory();
  onTestFinished(() => directory.remove());
  const ports = await reservePorts(5);
  const flags = [
    ...["--Role=client", "--Peers=127.0.0.1:1", "--Ip=127.0.0.1", `--SavePath=${directory.path}`],
    ...["Raft", "Repl", "Api", "Consul", "Dns"].map((name, at) => `--${name}Port=${ports[at]}`),
  ];
  const daemon = directory.run(
    [process.execPath, "--conditions=@dister/source", `--import=${PRINT_MODULES}`, DISTERD, ...flags],
    {},
  );
  await until(
    async () => daemon.output.includes("client node started"),
    () => daemon.output,
  );
  expect(new Set(daemon.output.match(/(?<=^imported @dister\/)(raft|log|store|server)\b.*/gm))).toEqual(
    new Set([
      "raft/internal/identity",
      "log/internal/file-system",
      "store/internal/any-role",
      "server/internal/any-role",
    ]),
  );
});
