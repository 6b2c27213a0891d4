// Real servers and workers each go through a deploy, a crash, and a stop, and are no worse off than behind nginx alone.

import { existsSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import { reservePort, until } from "@dister/testing/internal";
import { io } from "socket.io-client";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { isInstalled, ROOT } from "../programs.ts";
import { Site } from "./site.ts";

const GUNICORN = ["gunicorn", "--bind", "127.0.0.1:$PORT", "wsgi_shop"];
/** Each server answers `/up?SECONDS` after that time, with the body of the request or else with "up". */
const SERVERS = [
  { name: "gunicorn", needs: "/usr/bin/gunicorn", file: "wsgi_shop.py", command: GUNICORN },
  {
    name: "gunicorn-threads",
    needs: "/usr/bin/gunicorn",
    file: "wsgi_shop.py",
    command: [...GUNICORN, "--threads", "4"],
  },
  {
    name: "gunicorn-max-requests",
    needs: "/usr/bin/gunicorn",
    file: "wsgi_shop.py",
    command: [...GUNICORN, "--workers", "2", "--max-requests", "20"],
  },
  {
    name: "puma",
    needs: "/usr/bin/puma",
    file: "shop.ru",
    command: ["puma", "--bind", "tcp://$HOST:$PORT", "shop.ru"],
  },
  { name: "tomcat", needs: "/usr/share/tomcat10/bin", file: "tomcat-shop.sh", command: ["sh", "tomcat-shop.sh"] },
  { name: "python", needs: "/usr/bin/python3", file: "single_shop.py", command: ["python3", "single_shop.py"] },
];
const BODIES = [undefined, "order"];

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster(1);
});
afterAll(() => cluster.stop());

/** Sends a GET and a POST again and again, until the returned function is called. That function returns what was seen. */
function startCallers(url: string, bodies = BODIES, pauseMs = 20) {
  const seen = { count: 0, failures: [] as string[], version: "", slowestMs: 0 };
  const end = new AbortController();
  const loops = bodies.map(async (body) => {
    while (!end.signal.aborted) {
      const startMs = performance.now();
      const reply = await fetch(url, body === undefined ? {} : { method: "POST", body });
      const text = await reply.text();
      if (text !== (body ?? "up")) seen.failures.push(`${reply.status} for ${body ?? "a GET"}`);
      seen.count++;
      seen.version = reply.headers.get("X-Version") ?? "";
      seen.slowestMs = Math.max(seen.slowestMs, Math.round(performance.now() - startMs));
      await sleep(pauseMs, undefined, { signal: end.signal }).catch(() => {});
    }
  });
  const stop = async () => {
    end.abort();
    await Promise.all(loops);
    return seen;
  };
  onTestFinished(() => void stop().catch(() => {}));
  return stop;
}

/** Kills the first process, and waits until its successor serves. Returns how long that took. */
async function crash(site: Site): Promise<number> {
  const [victim] = await site.settled();
  const startMs = performance.now();
  process.kill(victim!.pid!, "SIGKILL");
  await site.reports((all) => all.every(({ state }) => state === "serving") && all[0]!.restarts === 1);
  return Math.round(performance.now() - startMs);
}

test.for(SERVERS)("$name goes through a deploy, a crash, and a stop", async (server, { skip }) => {
  skip(!isInstalled("nginx") || !existsSync(server.needs));
  const site = new Site(cluster, server.name);
  site.copy(server.file);
  const url = `${await site.serve(["--check", "/up", "--", ...server.command])}/up`;

  let stopCallers = startCallers(url);
  await site.change("rollout");
  await site.settled();
  const deployed = await stopCallers();
  expect(deployed).toMatchObject({ failures: [], version: "v2" });

  stopCallers = startCallers(url);
  const backMs = await crash(site);
  const crashed = await stopCallers();
  expect(crashed.failures.length).toBeLessThanOrEqual(BODIES.length);

  // The request outlasts the drain of the instance, which takes a second.
  const slow = fetch(`${url}?3`, { method: "POST", body: "last" });
  await site.stop({ restarts: 1 });
  expect(await (await slow).text()).toBe("last");
  console.info(
    `${server.name}: deploy, 0 of ${deployed.count} failed, the slowest in ${deployed.slowestMs} ms;`,
    `crash, ${crashed.failures.length} of ${crashed.count} failed, back in ${backMs} ms`,
  );
});

test.skipIf(!isInstalled("nginx") || !isInstalled("gunicorn"))(
  "requests of 8 s at a gunicorn with one worker do not undo a change",
  async () => {
    const site = new Site(cluster, "reports");
    site.copy("wsgi_shop.py");
    const url = await site.serve(["--check", "/up", "--", ...GUNICORN]);
    const stopCallers = startCallers(`${url}/up?8`, [undefined], 6_000);
    const wasBusy = site.reports((all) => all.some(({ state, version }) => state === "busy" && version === "#2"));
    site.write("next.env", "VERSION=v2");
    await site.succeed(["env", "import", "reports", "next.env", "--soak", "20s"]);
    await wasBusy;
    expect((await stopCallers()).failures).toEqual([]);
    await site.stop();
  },
);

const WORKER = ["--protocol", "none", "--", "php", "worker.php"];

test.skipIf(!isInstalled("php"))(
  "a PHP worker that exits every 3 s goes through a deploy, a crash, and a stop",
  async () => {
    const site = new Site(cluster, "php", "MAX_SECONDS=3");
    site.copy("worker.php");
    await site.run(WORKER);
    await site.change("rollout");
    const unfinished = () => site.lines("begun").filter((job) => !site.lines("done").includes(job));
    const pidsOfNew = site.lines("done").flatMap((job) => (job.startsWith("v2") ? job.split(" ")[1] : []));
    expect(new Set(pidsOfNew).size).toBeGreaterThan(1);
    // Wait for a fresh worker, which will not exit by itself before it is killed.
    const [old] = await site.settled();
    await site.reports((all) => all[0]?.pid !== old!.pid);
    const [victim] = await site.settled();
    const backMs = await crash(site);
    await site.stop({ restarts: 1 });
    expect(unfinished().filter((job) => !job.includes(` ${victim!.pid} `))).toEqual([]);
    console.info(
      `php: ${site.lines("done").length} jobs, ${unfinished().length} lost in the crash, back in ${backMs} ms`,
    );
  },
);

test.skipIf(!isInstalled("php"))("the old worker keeps taking jobs while a new one without a check boots", async () => {
  const site = new Site(cluster, "booting", "MAX_SECONDS=600");
  site.copy("worker.php");
  await site.run(WORKER);
  await site.succeed(["env", "set", "booting", "VERSION=v2", "BOOT_SECONDS=8", "--soak", "12s"]);
  await site.stop();
  const times = (version: string) =>
    site.lines("done").flatMap((job) => (job.startsWith(version) ? Number(job.split(" ")[2]) : []));
  expect(Math.max(...times("v1"))).toBeGreaterThan(times("v2")[0]!);
});

test("socket.io with its defaults connects to three processes, and hears their goodbye at a deploy and a stop", async () => {
  const site = new Site(cluster, "chat");
  site.copy("chat.cjs");
  symlinkSync(join(ROOT, "tools/e2e/node_modules"), join(site.directory, "node_modules"));
  const { port } = await reservePort();
  await site.run(["--listen", String(port), "--count", "3", "--check", "/up", "--", "node", "chat.cjs"]);
  const seen = { errors: 0, goodbyes: 0 };
  const clients = Array.from({ length: 10 }, (_, at) => {
    const client = io(`http://127.0.0.1:${port}`, {
      forceNew: true,
      extraHeaders: { "X-Forwarded-For": `192.0.2.${at}` },
    });
    onTestFinished(() => void client.close());
    return client.on("connect_error", () => seen.errors++).on("goodbye", (reply) => reply(seen.goodbyes++));
  });
  const allReach = (version: string) =>
    until(async () => {
      if (!clients.every((client) => client.connected && client.io.engine.transport.name === "websocket")) return false;
      const asked = clients.map((client) => client.timeout(1_000).emitWithAck("version").catch(String));
      return (await Promise.all(asked)).every((one) => one === version);
    });
  await allReach("v1");
  expect(seen).toEqual({ errors: 0, goodbyes: 0 });

  await site.change("rollout");
  await allReach("v2");
  // A client that has reconnected to another old process hears a second goodbye.
  expect(seen.goodbyes).toBeGreaterThanOrEqual(clients.length);
  const backMs = await crash(site);
  await allReach("v2");
  seen.goodbyes = 0;
  await site.stop({ restarts: 1 });
  expect(seen.goodbyes).toBe(clients.length);
  console.info(`socket.io: ${seen.errors} failed attempts to connect, back in ${backMs} ms`);
});
