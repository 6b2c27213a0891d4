import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

/** The platforms, and the parts of the platform of Node.js. */
const PLATFORM_FILES = /(-platform|api-fetch|kept-agents|light-fetch|stop-signals|supervision|verified-node)\.ts$/;

test("only the platforms use Node.js, time, and random numbers, so that the client runs in browsers and in the simulator", () => {
  const directory = new URL("../src/", import.meta.url);
  const files = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter(
    (name) => name.endsWith(".ts") && !name.endsWith(".test.ts") && !PLATFORM_FILES.test(name),
  );
  expect(files).toContain(join("kv", "kv.ts"));
  for (const name of files) {
    const source = readFileSync(new URL(name, directory), "utf8").replaceAll(/^import type .*/gm, "");
    expect(source, name).not.toMatch(/from "(node:|@dister\/types\/(?!internal(\/timers|\/addresses)?"))/);
    expect(source, name).not.toMatch(
      /\b(Buffer|process|performance|crypto|Date)\.\w|Math\.random|\bset(Timeout|Interval|Immediate)\(/,
    );
  }
});

test("the client loads no zod", async () => {
  const program = `
    import { registerHooks } from "node:module";
    registerHooks({
      resolve(specifier, context, next) {
        console.log(specifier);
        return next(specifier, context);
      },
    });
    await import("@dister/client");`;
  const flags = ["--conditions=@dister/source", "--input-type=module", "--eval", program];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: import.meta.dirname });
  expect(stdout).toContain("@dister/types");
  expect(stdout).not.toContain("zod");
});
