import { parseConfigFile } from "@dister/model/config-file";
import { expect, test } from "vitest";
import { withSetting } from "./config-text.ts";

test("a setting is changed in the spelling that the file has, so the daemon still reads the file", () => {
  const text = withSetting(withSetting('{ // ours\n"TLS": { "CA": "a" }, }', "Tls.ca", "b"), "Api.host", "c");
  expect(text).toContain("// ours");
  expect(parseConfigFile(Buffer.from(text), "dister.json")).toEqual({ Tls: { ca: "b" }, Api: { host: "c" } });
});
