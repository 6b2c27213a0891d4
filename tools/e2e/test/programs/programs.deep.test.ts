// Programs that know nothing about dister run under `dister run`, behind nginx, and are replaced again and again under load.

import { randomBytes } from "node:crypto";
import { existsSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import type { ProcessReport } from "@dister/deploy/internal/browser";
import { reservePort, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { installed, startServer } from "../../../../packages/health/test/real/process.ts";
import { redis } from "../../../../packages/health/test/real/recipes.ts";
import { isInstalled, outcomeOf, ROOT } from "../programs.ts";
import { Callers, sha256 } from "./callers.ts";
import { type Change, Site } from "./site.ts";

const TEN_CHANGES: readonly Change[] = [
  ...(["force", "rollout", "force", "restart", "force"] as const),
  ...(["force", "rollback", "force", "force", "force"] as const),
];

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster(3);
});
afterAll(() => cluster.stop());

/** Returns whether each of the `old` processes has left the state `serving`. */
const areRetired = (old: readonly ProcessReport[]) => (processes: readonly ProcessReport[]) =>
  !processes.some(({ pid, state }) => state === "serving" && old.some((one) => one.pid === pid));

/** Makes the changes under load. A stream and an upload begin before each change, and end when the old processes are out of use. */
async function expectNoFailure(site: Site, args: readonly string[], changes = TEN_CHANGES): Promise<void> {
  const callers = new Callers(await site.serve(args));
  onTestFinished(() => callers.stop());
  const startMs = performance.now();
  let old = await site.settled();
  await until(() => callers.versions.size === old.length);
  for (const change of changes) {
    const answeredCount = callers.versions.size;
    const retired = site.reports(areRetired(old));
    const upload = callers.upload(retired);
    site.write("streaming");
    const stream = await callers.openStream();
    await Promise.all([site.change(change), retired.then(() => site.remove("streaming")), upload, stream.ended]);

    old = await site.settled();
    await until(() => callers.failures.length > 0 || callers.versions.size >= answeredCount + old.length);
    expect(callers.failures, change).toEqual([]);
    expect([...callers.versions.values()].slice(answeredCount), change).toEqual(old.map(() => site.version));
  }
  await callers.stop();
  expect(callers.failures).toEqual([]);
  expect(site.lines("orders").sort()).toEqual(callers.orders.toSorted());
  const seconds = Math.round((performance.now() - startMs) / 1_000);
  console.info(`${changes.length} changes in ${seconds} s, with these requests:`, callers.counts);
  await site.stop();
}

function expressSite(service: string): Site {
  const site = new Site(cluster, service);
  site.copy("express-shop.cjs", "server.cjs");
  symlinkSync(join(ROOT, "tools/e2e/node_modules"), join(site.directory, "node_modules"));
  return site;
}

describe.skipIf(!isInstalled("nginx"))("no request through nginx fails", () => {
  test("in 100 changes of Express", async () => {
    // A rollout needs seconds for its soak, so most changes are stored untried.
    const changes = [...TEN_CHANGES, ...TEN_CHANGES, ...Array<Change>(80).fill("force")];
    const args = ["--check", "/up", "--count", "2", "--", "node", "server.cjs"];
    await expectNoFailure(expressSite("express"), args, changes);
  });

  test("in 10 changes of Next.js, which npm starts", async () => {
    const site = new Site(cluster, "next");
    site.copy("next-route.js", "app/[name]/route.js");
    await site.installNext();
    await site.execute(["npm", "run", "build"]);
    await expectNoFailure(site, ["--check", "/up", "--", "npm", "start"]);
    expect(site.log).toContain("the program listens on all addresses");
  });

  test.skipIf(!isInstalled("gunicorn") || !isInstalled("django-admin"))(
    "in 10 changes of Django under gunicorn, with sync workers and ALLOWED_HOSTS",
    async () => {
      const site = new Site(cluster, "django");
      site.copy("django_shop.py");
      const check = ["--check", "/up", "--check-header", "Host: shop.example"];
      const gunicorn = ["gunicorn", "--workers", "4", "--bind", "127.0.0.1:$PORT", "django_shop"];
      await expectNoFailure(site, [...check, "--", ...gunicorn]);
    },
  );

  test.skipIf(!isInstalled("flock"))("in 10 changes of a recreated program that holds a file lock", async () => {
    const command = ["flock", "--nonblock", "--no-fork", "lock", "node", "server.cjs"];
    await expectNoFailure(expressSite("locking"), ["--check", "/up", "--max-surge", "0", "--", ...command]);
  });

  test("in 10 changes of a program with a fixed --port", async () => {
    const { port } = await reservePort();
    const command = ["env", `PORT=${port}`, "node", "server.cjs"];
    await expectNoFailure(expressSite("fixed"), ["--check", "/up", "--port", String(port), "--", ...command]);
  });

  // In the first case the proxy waits for the downloads. In the second it does not, so only the stop signal saves them.
  test.each([
    { protocol: "http", options: [], state: "draining" },
    { protocol: "tcp", options: ["--drain-timeout", "0s"], state: "stopping" },
  ])("while a supervised nginx with downloads is replaced, with $protocol", async ({ protocol, options, state }) => {
    const site = new Site(cluster, `files-${protocol}`);
    // The file is larger than the buffers of all sockets on its way.
    const content = randomBytes(64 * 2 ** 20);
    site.write("download", content);
    site.copy("file-server.sh");
    const args = ["--protocol", protocol, ...options, "--check", "/up", "--stop-signal", "QUIT"];
    const url = await site.serve([...args, "--", "sh", "file-server.sh"]);
    const downloads = await Promise.all([1, 2, 3].map(() => fetch(`${url}/download`)));

    const [old] = await site.settled();
    // The command may wait for the old process, which ends only after the downloads.
    const changed = site.change("force");
    await site.reports((processes) => processes.every((one) => one.pid !== old!.pid || one.state === state));
    expect((await fetch(`${url}/up`)).headers.get("X-Version")).toBe("v2");
    for (const download of downloads) {
      expect(download.headers.get("X-Version")).toBe("v1");
      expect(sha256(await download.bytes())).toBe(sha256(content));
    }
    await changed;
    await site.stop();
  });
});

const hasCelery = existsSync("/usr/bin/celery") && installed(redis) !== undefined;

test.skipIf(!hasCelery)(
  "a long Celery job survives a change and runs once, while the new worker takes jobs",
  async () => {
    const broker = await startServer({
      ...redis,
      prepare() {},
      args: ({ port }) => ["--bind", "127.0.0.1", "--port", String(port), "--save", ""],
    });
    onTestFinished(() => broker.end());
    // Debian's celery runs the first python3 in the PATH, which must be Debian's.
    const variables = ["PATH=/usr/bin:/bin", `BROKER=redis://127.0.0.1:${broker.port}`];
    const site = new Site(cluster, "celery", variables.join("\n"));
    site.copy("tasks.py");
    const celery = ["celery", "--app", "tasks"];
    const submit = (name: string) =>
      site.execute(["env", ...variables, ...celery, "call", "tasks.job", `--args=["${name}"]`]);
    // Old and new workers overlap. A free port gives each its own name, so that the old worker cannot answer the check of the new one.
    await site.run([
      ...["--protocol", "none", "--stop-timeout", "10m", "--extra-port", "WORKER"],
      ...["--check-command", 'celery --app tasks inspect ping --destination "$WORKER@shop"'],
      ...["--", ...celery, "worker", "--concurrency", "2", "--hostname", "$WORKER@shop"],
    ]);
    site.write("long");
    await submit("long");
    await until(() => site.lines("jobs").length === 1);

    const changed = site.change("force");
    await until(() => site.log.includes("Warm shutdown"));
    // After any SIGTERM, Celery 5.2 leaves its last BRPOP unread, and loses a job that Redis hands to it within that second.
    // See https://github.com/celery/kombu/pull/1733.
    const clients = async () => (await outcomeOf("redis-cli", ["-p", String(broker.port), "client", "list"])).output;
    await expect.poll(clients).toMatch(/ idle=(?![01] )\d+ flags=N .* cmd=brpop /);
    await submit("short");
    await until(() => site.lines("jobs").length === 3);
    site.remove("long");
    await changed;
    await site.settled();
    // A job that had returned to the queue would run before this one.
    await submit("last");
    await until(() => site.lines("jobs").includes("last ends with version v2"));
    await site.stop();
    expect(site.lines("jobs")).toEqual([
      "long starts with version v1",
      "short starts with version v2",
      "short ends with version v2",
      "long ends with version v1",
      "last starts with version v2",
      "last ends with version v2",
    ]);
  },
);
