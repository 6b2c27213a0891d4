import { expect, test } from "vitest";
import { unitText } from "./unit.ts";

test("the example is the unit that init and join write", async () => {
  const unit = unitText(["/usr/local/bin/node", "/usr/local/bin/disterd", "--cfg", "/etc/dister/dister.json"]);
  await expect(unit).toMatchFileSnapshot("../../../../examples/operations/disterd.service");
});

test("a systemd that can miss the report of the start does not wait for it", () => {
  expect(unitText(["disterd"], 245)).toContain("\nType=exec\n");
});

test("systemd takes unusual paths as they are", () => {
  expect(unitText(["/opt/my node/100%/$x", "a"])).toContain('\nExecStart="/opt/my node/100%%/$$x" a\n');
});
