import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { reservePorts } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { api, DaemonCluster } from "./daemons.ts";
import { copyData } from "./upgrade/saved-data.ts";

const SECRETS = [
  "the first secret of the cluster",
  "the second secret of the cluster",
  "the third secret of the cluster",
] as const;

async function newCluster() {
  const [port] = (await reservePorts(1)) as [number];
  const cluster = new DaemonCluster();
  cluster.extraArgs = [`--ConsulPort=${port}`];
  onTestFinished(() => cluster.close());
  const acl = async (token: string, method: string, path: string) => {
    const response = await fetch(`http://127.0.0.1:${port}/v1/acl/${path}`, {
      method,
      headers: { "x-consul-token": token },
    });
    return { status: response.status, text: await response.text() };
  };
  return { cluster, acl };
}

test("the secret of a token outlasts a rotation of the Secret and a restore, and is in no file or log", async () => {
  const { cluster, acl } = await newCluster();
  await cluster.bootstrap(1, () => ({ Secret: SECRETS[0] }));
  const slot = cluster.slots[0]!;
  const root = ((await api(cluster.url(0), "POST", "/api/v1/tokens/bootstrap")).data as { secret: string }).secret;
  const { AccessorID, SecretID } = JSON.parse((await acl(root, "PUT", "token")).text);
  const read = async () => (await acl(root, "GET", `token/${AccessorID}`)).text;
  const restart = async (config: typeof slot.config, whileStopped?: () => Promise<void>) => {
    expect(slot.daemon!.output).not.toContain(SecretID);
    await cluster.kill(0, "SIGTERM");
    slot.config = { MinNode: 1, ...config };
    await whileStopped?.();
    cluster.run(0);
    await cluster.ready();
    // This write follows the one with which the leader encrypts again.
    await acl(root, "PUT", "token");
  };

  await restart({ Secret: SECRETS[1] });
  expect(await read()).toContain("FormerSecretFile");
  expect((await acl(SecretID, "GET", "token/self")).status).toBe(200);
  await restart({ Secret: [SECRETS[1], SECRETS[0]] });
  await restart({ Secret: SECRETS[1] });
  expect(await read()).toContain(SecretID);

  const backup = join(cluster.directory, "backup");
  const response = await fetch(`${cluster.url(0)}/api/v1/cluster/snapshot`, {
    headers: { authorization: `Bearer ${root}` },
  });
  writeFileSync(backup, await response.bytes());
  const FormerSecretFile = join(cluster.directory, "former");
  writeFileSync(FormerSecretFile, SECRETS[1], { mode: 0o600 });
  await restart({ Secret: SECRETS[2], FormerSecretFile }, async () => {
    expect(await cluster.offline(0, "reset", "--yes")).toMatchObject({ code: 0 });
    expect(await cluster.offline(0, "restore", `--from=${backup}`)).toMatchObject({ code: 0 });
  });
  await restart({ Secret: SECRETS[2] });
  expect(await read()).toContain(SecretID);
  const paths = readdirSync(cluster.directory, { recursive: true, encoding: "utf8" }).map((name) =>
    join(cluster.directory, name),
  );
  expect(paths.filter((path) => statSync(path).isFile() && readFileSync(path).includes(SecretID))).toEqual([]);
});

test("before the upgrade is finished, the routes name the command that finishes it", async () => {
  const { cluster, acl } = await newCluster();
  copyData(5, join(cluster.directory, "node1"));
  await cluster.bootstrap(1, () => ({}));
  for (const [method, path] of [
    ["GET", "policies"],
    ["PUT", "policy"],
    ["PUT", "token"],
    ["GET", "token/self"],
  ] as const)
    expect(await acl("", method, path)).toEqual({
      status: 401,
      text: expect.stringContaining("dister upgrade finish"),
    });
});
