import { until } from "@dister/testing/internal";
import { expect, it, onTestFinished } from "vitest";
import { type ApiAnswer, api, DaemonCluster } from "./daemons.ts";

it("a server that starts alone after kill -9 of all has its keys and tokens, without any checkpoint", async () => {
  const cluster = await DaemonCluster.start(3);
  onTestFinished(() => cluster.close());
  const url = cluster.url(0);
  const bearer = ({ data }: { data: unknown }) => ({ authorization: `Bearer ${(data as { secret: string }).secret}` });
  const root = bearer(await api(url, "POST", "/api/v1/tokens/bootstrap"));
  await api(url, "POST", "/api/v1/batch/set-keys", { k: "v" }, root);
  const revoked = await api(url, "POST", "/api/v1/tokens", { name: "team", rules: ["kv:read"] }, root);
  await api(url, "DELETE", `/api/v1/tokens/${(revoked.data as { id: string }).id}`, undefined, root);
  // Its batch has the commit of the revocation.
  await api(url, "POST", "/api/v1/batch/set-keys", { last: "v" }, root);
  await Promise.all(cluster.running.map((i) => cluster.kill(i)));

  cluster.run(0);
  const read = (headers: Record<string, string>) =>
    api(url, "GET", "/api/v1/values/k?consistency=local", undefined, headers);
  const forbidden: Promise<ApiAnswer>[] = [];
  await until(async () => {
    forbidden.push(read(bearer(revoked)), api(url, "GET", "/api/v1/cluster/snapshot?consistency=local"));
    return (await read(root)).status === 200;
  });
  expect(await read(root)).toMatchObject({ data: "v", isStale: true });
  // 0: not listening yet. 503: a leader could have a token that this node lacks.
  for (const { status } of await Promise.all(forbidden)) expect([0, 401, 503]).toContain(status);
});
