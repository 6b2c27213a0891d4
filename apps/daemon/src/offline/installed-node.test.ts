import { expect, test } from "vitest";
import { INSTALLED_CONFIG, meansInstalledNode } from "./installed-node.ts";

test.each([
  ["without options", true, {}, [INSTALLED_CONFIG]],
  ["with its configuration", true, { cfg: INSTALLED_CONFIG }, ["dister.json"]],
  ["on a machine without one", false, {}, []],
  ["with another --cfg", false, { cfg: "other.json" }, [INSTALLED_CONFIG]],
  ["with DISTER_CFG", false, { env: { DISTER_CFG: "other.json" } }, [INSTALLED_CONFIG]],
  ["with --SavePath", false, { flags: new Map([["savepath", "copy"]]) }, [INSTALLED_CONFIG]],
  ["with DISTER_SavePath", false, { env: { DISTER_SavePath: "copy" } }, [INSTALLED_CONFIG]],
  ["beside a configuration", false, {}, [INSTALLED_CONFIG, "dister.json"]],
  ["beside data", false, {}, [INSTALLED_CONFIG, "dister.db"]],
  ["beside an interrupted recovery", false, {}, [INSTALLED_CONFIG, "dister.db.recovering"]],
])("an offline command %s means the installed node: %s", (_, expected, sources, files: string[]) => {
  expect(meansInstalledNode({ env: {}, flags: new Map(), ...sources }, (path) => files.includes(path))).toBe(expected);
});
