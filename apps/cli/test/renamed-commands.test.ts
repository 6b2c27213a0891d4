import { expect, test } from "vitest";
import { run } from "../src/index.ts";
import { OLD_NAMES } from "../src/session/old-names.ts";
import { Capture } from "./capture.ts";

async function dister(line: string) {
  const io = new Capture({});
  return { code: await run(line.split(" "), io), text: io.out + io.err };
}

const ROWS = OLD_NAMES.flatMap(({ commands, name, advice }) => commands.map((command) => ({ command, name, advice })));

test.each(ROWS)("$command $name is refused with advice that the help confirms", async ({ command, name, advice }) => {
  expect(await dister(`${command} ${name} shop`)).toEqual({ code: 2, text: expect.stringContaining(advice) });
  const help = await dister(`help ${command}`);
  const successors = advice.match(/--[a-z-]+|(?<=dister owner )\w+/g) ?? [];
  for (const successor of successors) expect(help.text).toContain(` ${successor}`);
});

test("an old option is also recognized with an equals sign, and its value is not printed", async () => {
  const { text } = await dister("token create shop --share=leases=77");
  expect(text).toContain('"token create --share" was removed in 0.4.0. Use --quota');
  expect(text).not.toContain("77");
});

test("a command that never had an old option calls it unknown", async () => {
  expect((await dister("kv ls --share")).text).toContain("unknown option '--share'");
});
