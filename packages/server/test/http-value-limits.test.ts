import { LIMITS } from "@dister/types";
import { describe, expect, it } from "vitest";
import { expectError, node, send, useAttackedNode } from "./attacked-node.ts";

useAttackedNode();

describe("values at the limits of a command", () => {
  it.each(["l:9999999999999999", `${"l".repeat(1_100)}:1`, "free:0", "%00:1"])(
    "the fence %# is invalid",
    async (fence) => {
      for (const [method, path, body] of [
        ["POST", "/api/v1/batch/set-keys", '{"fenced":"1"}'],
        ["POST", "/api/v1/batch/delete-keys", '["still"]'],
        ["PUT", "/api/v1/keys/fenced", "1"],
        ["DELETE", "/api/v1/keys/still", ""],
      ] as const) {
        expectError(await send(method, `${path}?fence=${fence}`, body), 400, "DISTER_ERR_INVALID", /^invalid fence: /);
      }
    },
  );

  it.each(["é".repeat(600), "\ud800"])("a prefix that no key can have is invalid", async (prefix) => {
    const body = JSON.stringify({ then: [{ op: "deletePrefix", prefix }] });
    expectError(
      await send("POST", "/api/v1/transactions", body),
      400,
      "DISTER_ERR_INVALID",
      /^invalid then.0.prefix: /,
    );
  });

  it.each([
    [LIMITS.valueBytesMax, [200, 200, 200]],
    [LIMITS.valueBytesMax + 1, [413, 400, 400]],
  ])("a value of %i real bytes gets %j", async (bytes, statuses) => {
    const value = Buffer.alloc(bytes, 0xff);
    const put = { op: "put", key: "b", value: value.toString("base64"), encoding: "base64" };
    const replies = [
      await send("PUT", "/api/v1/keys/b", value),
      await send("POST", "/api/v1/batch/set-keys?encoding=base64", JSON.stringify({ b: put.value })),
      await send(
        "POST",
        "/api/v1/transactions",
        JSON.stringify({ compare: [{ key: "b", value: put.value, encoding: "base64" }], then: [put] }),
      ),
    ];
    expect(replies.map(({ status }) => status)).toEqual(statuses);
    expect((await (await fetch(`${node.url}/api/v1/values/b`)).arrayBuffer()).byteLength).toBe(LIMITS.valueBytesMax);
  });
});
