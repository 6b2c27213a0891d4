// Moves keys from a real Consul, as docs/guides/coming-from-consul.md describes.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@dister/client";
import { reservePort } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { DaemonCluster } from "./daemons.ts";
import { Consul, consulCommand, HAS_CONSUL } from "./real-consul.ts";

test.skipIf(!HAS_CONSUL)("consul kv export and import copy the bytes and flags of keys, but no locks", async () => {
  const consul = await Consul.start();
  onTestFinished(() => consul.stop());
  const put = async (path: string, body: string | Uint8Array) => {
    const response = await fetch(`${consul.url}/v1/${path}`, { method: "PUT", body });
    expect(response.status, path).toBe(200);
    return response.json();
  };
  await put("kv/bytes?flags=18446744073709551615", Uint8Array.of(255, 0));
  await put("kv/directory/", "");
  const { ID } = (await put("session/create", "{}")) as { ID: string };
  await put(`kv/leader?acquire=${ID}`, "node2");

  const { port } = await reservePort();
  const cluster = new DaemonCluster();
  onTestFinished(() => cluster.close());
  await cluster.bootstrap(1, () => ({ Consul: { port } }));
  const urls = `http://127.0.0.1:${cluster.slots[0]!.ports.api}`;
  await using anonymous = connect({ urls });
  await using admin = connect({ urls, token: (await anonymous.tokens.bootstrap()).secret });
  const tokenFile = join(cluster.directory, "import.token");
  const keysFile = join(cluster.directory, "keys.json");
  writeFileSync(tokenFile, `${(await admin.tokens.create({ name: "import", rules: ["kv:write"] })).secret}\n`);
  await admin.kv.set("leader", "is overwritten");

  writeFileSync(keysFile, await consulCommand("kv", "export", `-http-addr=${consul.url}`));
  await consulCommand("kv", "import", `-http-addr=127.0.0.1:${port}`, `-token-file=${tokenFile}`, `@${keysFile}`);

  const records = [];
  for await (const { key, value, flags, lease } of admin.kv.list(""))
    records.push({ key, value: Buffer.from(value), flags, lease });
  expect(records).toEqual([
    { key: "bytes", value: Buffer.of(255, 0), flags: "18446744073709551615" },
    { key: "directory/", value: Buffer.of() },
    { key: "leader", value: Buffer.from("node2"), lease: undefined },
  ]);
});
