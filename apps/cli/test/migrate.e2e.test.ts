import { startTestNode } from "@dister/daemon/testing";
import { expect, onTestFinished, test } from "vitest";
import { Consul, HAS_CONSUL } from "../../daemon/test/real-consul.ts";
import { run } from "../src/index.ts";
import { Capture } from "./capture.ts";

test.runIf(HAS_CONSUL)(
  "migrate copies the keys of a real Consul, and reports its service and its held lock",
  async () => {
    const consul = await Consul.start();
    onTestFinished(() => consul.stop());
    const { url, client, stop } = await startTestNode();
    onTestFinished(stop);
    const put = async (path: string, body: string | Uint8Array) => {
      const response = await fetch(`${consul.url}/v1/${path}`, { method: "PUT", body });
      expect(response.status, path).toBe(200);
      return response.json();
    };
    await put("kv/bytes?flags=18446744073709551615", Uint8Array.of(255, 0));
    const { ID } = (await put("session/create", "{}")) as { ID: string };
    await put(`kv/leader?acquire=${ID}`, "node2");
    const Service = { Service: "db", Port: 5432 };
    await put("catalog/register", JSON.stringify({ Node: "db1", Address: "db1.invalid", Service }));

    const migrate = async () => {
      const io = new Capture({ DISTER_URL: url });
      expect(await run(["migrate", "--json", "--timeout", "60s", "--from-consul", consul.url], io), io.out).toBe(0);
      return JSON.parse(io.out).data;
    };
    expect((await migrate()).notCopied).toMatchObject({
      services: ["db"],
      sessions: 1,
      lockedKeys: ["leader"],
      tokens: 0,
    });
    const records = [];
    for await (const { key, value, flags } of client.kv.list("")) records.push([key, [...Buffer.from(value)], flags]);
    expect(records).toEqual([["bytes", [255, 0], "18446744073709551615"]]);
    expect(await migrate()).toMatchObject({ keys: { unchanged: 1 } });
  },
);
