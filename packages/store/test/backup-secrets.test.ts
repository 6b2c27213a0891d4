import { DisterError, LIMITS, type ServiceSpec } from "@dister/types";
import { type InstanceConfig, membershipOf } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { secretsDecryption, secretsEncryption } from "../src/backup/secrets.ts";
import { type Store, stateHash } from "../src/index.ts";
import { type BackupFacts, backupStream, inspectBackup, restoreBackup, STATE_VERSION } from "../src/internal.ts";
import { commandEntry, membershipEntry, open, setEntry, TIME_MS } from "./harness.ts";

const SALT = "00112233445566778899aabbccddeeff";
const ENCRYPTED = { secrets: "encrypted", salt: SALT } as const;

const instance = (id: string, secrets: object, fields: object = {}): InstanceConfig => ({
  id,
  host: "127.0.0.1",
  port: 1,
  weight: 100,
  checks: [{ type: "redis", user: "u", ...secrets }],
  ...fields,
});
const SERVICES: readonly ServiceSpec[] = [
  { name: "cache", instances: [instance("a", { pass: "first" }), instance("b", {})] },
  { name: "db", instances: [instance("a", { pass: "hunter2" }, { meta: { pass: "no secret" } })] },
  {
    name: "list",
    instances: [
      instance(
        "a",
        {},
        {
          checks: [
            { type: "redis", pass: "hunter2" },
            { type: "http", url: "http://127.0.0.1/up?key=hunter2", headers: "a: first" },
          ],
        },
      ),
    ],
  },
  { name: "page", instances: [instance("a", { headers: "authorization: Bearer hunter2" })] },
  { name: "plain", instances: [instance("a", {})] },
];

async function storeOf(services: readonly ServiceSpec[]): Promise<Store> {
  const store = await open();
  await store.apply([
    membershipEntry(1, membershipOf([], STATE_VERSION)),
    commandEntry(2, { type: "serviceSet", services }),
    setEntry(3, ["key", "value"]),
  ]);
  return store;
}

async function backupOf(store: Store, secrets: Pick<BackupFacts, "secrets" | "salt">, secret = ""): Promise<Buffer> {
  const facts = {
    group: "g",
    cluster: "00000000000000CC",
    node: "00000000000000A1",
    version: "1.2.3",
    timeMs: TIME_MS,
    logId: store.appliedLogId(),
    keys: store.kvCount(),
    services: store.services().length,
    ...secrets,
  };
  const parts: Uint8Array[] = [];
  for await (const part of backupStream(await store.snapshot(), facts, secret)) parts.push(part);
  return Buffer.concat(parts);
}

async function* chunks(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 50_000) yield bytes.subarray(at, at + 50_000);
}

async function restored(bytes: Uint8Array, secret?: string): Promise<Store> {
  const store = await open();
  await restoreBackup(chunks(bytes), store, secret === undefined ? [] : [secret]);
  return store;
}

describe("the secrets of checks in a backup", () => {
  test("a backup with encrypted secrets restores the same state with the secret", async () => {
    const from = await storeOf(SERVICES);
    const bytes = await backupOf(from, ENCRYPTED, "s3cret");
    for (const text of ["hunter2", "first"]) expect(bytes.includes(text)).toBe(false);
    expect(bytes.includes("no secret")).toBe(true);
    expect(await inspectBackup(chunks(bytes))).toMatchObject({ head: ENCRYPTED });
    const to = await restored(bytes, "s3cret");
    expect(await stateHash(to)).toBe(await stateHash(from));
  });

  test("a backup with encrypted secrets is rejected with a wrong secret, and the current state remains", async () => {
    const bytes = await backupOf(await storeOf(SERVICES), ENCRYPTED, "s3cret");
    const target = await storeOf([]);
    await expect(restoreBackup(chunks(bytes), target, ["another", "a third"])).rejects.toMatchObject({
      code: "DISTER_ERR_CONFIG",
      message: expect.stringContaining("does not decrypt the passwords of service cache"),
    });
    expect(target.services()).toEqual([]);
  });

  test("a restore without a secret removes the secrets of checks", async () => {
    const bytes = await backupOf(await storeOf(SERVICES), ENCRYPTED, "s3cret");
    const to = await restored(bytes);
    expect(to.services()).toHaveLength(SERVICES.length);
    expect(to.service("db")!.instances[0]).toMatchObject({ checks: [{ user: "u" }], meta: { pass: "no secret" } });
    expect(to.service("db")!.instances[0]!.checks[0]).not.toHaveProperty("pass");
    expect(to.service("list")!.instances[0]!.checks).toEqual([
      { type: "redis" },
      { type: "http", url: "http://127.0.0.1/up" },
    ]);
    expect(to.service("page")!.instances[0]!.checks[0]).not.toHaveProperty("headers");
  });

  test("a backup without a cluster secret restores the same state, with the secrets of checks", async () => {
    const from = await storeOf(SERVICES);
    expect(await stateHash(await restored(await backupOf(from, { secrets: "none" })))).toBe(await stateHash(from));
  });

  test("a backup of 0.6.0 that has omitted the secrets of checks is restored", async () => {
    const from = await storeOf(SERVICES.slice(-1));
    const bytes = await backupOf(from, { secrets: "omitted" as never });
    expect(await inspectBackup(chunks(bytes))).toMatchObject({ head: { secrets: "omitted" } });
    expect(await stateHash(await restored(bytes))).toBe(await stateHash(from));
  });

  test("secrets can be nearly all of the largest service", { tags: "slow" }, async () => {
    const headers = "h".repeat(4_000);
    const count = Math.floor(LIMITS.serviceBytesMax / 4_300);
    const instances = Array.from({ length: count }, (_, at) => instance(`i${at}`, { headers }));
    const from = await storeOf([{ name: "large", instances }]);
    const bytes = await backupOf(from, ENCRYPTED, "s3cret");
    expect(bytes.length).toBeGreaterThan(LIMITS.serviceBytesMax);
    await inspectBackup(chunks(bytes));
    expect(await stateHash(await restored(bytes, "s3cret"))).toBe(await stateHash(from));
  });

  test("secrets of a backup are not decrypted for a changed address or service", { tags: "slow" }, async () => {
    const salt = Buffer.from(SALT, "hex");
    const definition = JSON.stringify(instance("a", { pass: "hunter2" }));
    const encrypted = (await secretsEncryption("s3cret", salt))(definition, "db");
    expect((await secretsDecryption(["s3cret"], salt))(encrypted, "db")).toBe(definition);
    const moved = encrypted.replace("127.0.0.1", "127.0.0.2");
    const decrypt = await secretsDecryption(["s3cret"], salt);
    expect(() => decrypt(moved, "db")).toThrow(DisterError);
    const again = await secretsDecryption(["s3cret"], salt);
    expect(() => again(encrypted, "other")).toThrow(DisterError);
  });
});

test("encrypted secrets match the vector of packages/store/docs/backup.md", async () => {
  const definition = '{"id":"a","weight":1,"checks":[{"type":"redis","pass":"hunter2"}]}';
  const encrypt = await secretsEncryption("s3cret", Buffer.from(SALT, "hex"));
  expect(encrypt(definition, "db")).toBe(
    '{"id":"a","weight":1,"checks":[{"type":"redis","pass":"******"}],"secrets":"6myRt3JjIclGOZcntbThQCFt/pFzfv1lDE9j"}',
  );
});
