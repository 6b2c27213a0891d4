import { type Access, nodeTokenName } from "@dister/types/internal";
import { expect, test } from "vitest";
import { tokenOfNode } from "./node-token.ts";

test("only a token from a join belongs to a node, even if others have the same name", () => {
  const name = nodeTokenName("box");
  const all = [{ name }, { name, node: { joinedMs: 0 } }, { name, node: { joinedMs: 5 } }];
  const access = {
    tokens: { named: (asked: string) => all.filter((token) => token.name === asked) },
  } as unknown as Access;
  expect(tokenOfNode("Box", access)?.node).toEqual({ joinedMs: 5 });
  expect(tokenOfNode("other", access)).toBeUndefined();
});
