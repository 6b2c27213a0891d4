import * as library from "@dister/client";
import { startTestNode } from "@dister/daemon/testing";
import { test } from "vitest";
import usesClient from "./uses-client.cjs";

test("a node", { timeout: 60_000 }, async () => {
  await using node = await startTestNode();
  await usesClient(node.client, library);
});
