import { expect, test } from "vitest";
import { groupUri } from "./group-uri.ts";

test("groupUri encodes any group as one URI of ASCII characters", () => {
  expect(groupUri("default.group.dister")).toBe("dister://default.group.dister/node");
  expect(groupUri('a/node, URI:"b"')).toBe("dister://a%2Fnode%2C%20URI%3A%22b%22/node");
  expect(groupUri("(it's!*)")).toBe("dister://%28it%27s%21%2A%29/node");
  expect(groupUri("Köln")).toBe("dister://K%C3%B6ln/node");
  expect(groupUri("\ud800")).toBe("dister://%EF%BF%BD/node");
});

test("groupUri differs for different groups, also by case and for names that look encoded", () => {
  const groups = ["g", "G", "g/", "g%2F", "g ", "g+", ""];
  expect(new Set(groups.map((group) => groupUri(group))).size).toBe(groups.length);
});
