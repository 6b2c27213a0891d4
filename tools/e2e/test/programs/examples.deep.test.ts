// Each file of examples/applications takes a real application from a Git repository to its second release. The application
// runs without the privileges of root, and behind the nginx block of the guide.

import { once } from "node:events";
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { type IncomingMessage, type RequestOptions, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import { readApplication } from "@dister/deploy/internal/browser";
import { type Child, reservePort, startNginx, until, WITHOUT_ROOT } from "@dister/testing/internal";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { installed, startServer } from "../../../../packages/health/test/real/process.ts";
import { redis } from "../../../../packages/health/test/real/recipes.ts";
import { blocksOf } from "../../../release/test/page-blocks.ts";
import { DISTER, isInstalled, outcomeOf } from "../programs.ts";
import {
  DJANGO_CELERY_SHOP,
  type ExampleShop,
  type Files,
  GUIDE,
  GUIDE_SHOP,
  NEXT_SHOP,
  RAILS_SHOP,
} from "./example-shops.ts";
import { Site } from "./site.ts";

const SECRET = "a-sealed-value-that-no-fetch-gets";
/** The directives of the guide after `proxy_pass`, as they act in an nginx that ends TLS. */
const FRONT = blocksOf(GUIDE, "4. Install the service", "nginx")[0]!
  .slice(2, -1)
  .join("\n")
  .replace("$scheme", "https");
const HOST = { Host: "shop.example" };
const HINT = /dister: the release is read-only/g;
const IN_REPOSITORY = ["env", "-C", "repository"];
const GIT = [...IN_REPOSITORY, "git", "-c", "user.name=Test", "-c", "user.email=test@shop.invalid"];
const PAUSE_MS = 50;

/** One machine with a repository, and with a `dister run` for each process type. */
class Machine {
  readonly site: Site;
  /** The notes that were sent, as `NAME:SIZE`. */
  readonly notes = { acknowledged: [] as string[], refused: [] as string[] };
  frontPort = 0;
  readonly #cluster: TestCluster;
  readonly #shop: ExampleShop;
  readonly #runs: Child[] = [];
  #port = 0;

  constructor(cluster: TestCluster, shop: ExampleShop) {
    this.site = new Site(cluster, "shop");
    this.#cluster = cluster;
    this.#shop = shop;
  }

  path(name: string): string {
    return join(this.site.directory, name);
  }

  /** Creates the repository, and stores its first release. */
  async store(variables: readonly string[]): Promise<void> {
    const { site } = this;
    const { file, generate, additions = {}, first, lock, secret } = this.#shop;
    if (generate !== undefined) await site.execute(["sh", "-c", generate]);
    for (const [name, lines] of Object.entries(additions)) appendFileSync(this.path(`repository/${name}`), lines);
    this.#write({ ...first, "dister.yaml": file.replaceAll("/srv/shop", this.path("releases")) });
    if (lock !== undefined) await site.execute([...IN_REPOSITORY, ...lock]);
    await site.execute([...GIT, "init"]);
    await this.#commit();

    const own = [`REPO=${this.path("repository")}`, `JOBS=${this.path("jobs")}`, `${secret}=${SECRET}`];
    site.write("shop.env", [...own, ...this.#shop.variables, ...variables].join("\n"));
    site.createDirectory("releases");
    await site.succeed(["keypair", "create", "shop"]);
    await site.succeed(["env", "import", "shop", "shop.env", "--secret", secret]);
    await site.execute([...IN_REPOSITORY, ...DISTER, "deploy"]);
  }

  async run(types: readonly string[]): Promise<void> {
    this.#port = (await reservePort()).port;
    const nginx = await startNginx(this.#port, FRONT);
    onTestFinished(nginx.stop);
    this.frontPort = nginx.port;
    for (const type of types) {
      const machine = ["--state-dir", `state-${type}`, "--base-dir", this.path("releases"), "--host", "127.0.0.1"];
      const listen = type === "web" ? ["--listen", String(this.#port)] : [];
      this.#runs.push(this.site.dister(["run", "shop", "--process", type, ...machine, ...listen], WITHOUT_ROOT));
    }
    for (const run of this.#runs) await run.prints(/the cluster lists \S+ as passing/);
    await this.#settled();
  }

  /** Commits the second release, and deploys it while visitors load the page and store notes. Returns the different pages that were seen. */
  async deployUnderLoad(): Promise<string[]> {
    this.#write(this.#shop.second);
    await this.#commit();
    const pages = new Set<string>();
    let isOver = false;
    const visit = async (): Promise<void> => {
      while (!isOver) {
        pages.add(await this.get("/").catch(String));
        await sleep(PAUSE_MS);
      }
    };
    const write = async (): Promise<void> => {
      while (!isOver) {
        await this.storeNote(1_000);
        await sleep(4 * PAUSE_MS);
      }
    };
    const visitors = [visit(), visit(), write()];
    try {
      await this.site.execute([...IN_REPOSITORY, ...DISTER, "deploy", "--soak", "6s"]);
      await this.#settled();
    } finally {
      isOver = true;
      await Promise.all(visitors);
    }
    return [...pages];
  }

  /** Commits files, and expects that their deploy fails. Returns its output. */
  async failedDeploy(files: Files): Promise<string> {
    this.#write(files);
    await this.#commit();
    const deploy = this.site.dister(["deploy"], IN_REPOSITORY);
    expect((await deploy.ended).code, deploy.output).toBe(10);
    await this.#settled();
    return deploy.output;
  }

  /** Returns a file of the repository with one replacement. */
  edited(file: string, from: string, to: string): Files {
    return { [file]: readFileSync(this.path(`repository/${file}`), "utf8").replace(from, to) };
  }

  get(path: string): Promise<string> {
    return ask({ port: this.frontPort, path, headers: HOST });
  }

  getWithoutNginx(path: string, headers: Record<string, string>): Promise<string> {
    return ask({ port: this.#port, path, headers });
  }

  async storeNote(bytes: number): Promise<void> {
    const { acknowledged, refused } = this.notes;
    const name = `note-${acknowledged.length + refused.length}`;
    const headers = { ...HOST, "Content-Type": "application/octet-stream" };
    const reply = await ask(
      { port: this.frontPort, method: "POST", path: `/notes?name=${name}`, headers },
      "x".repeat(bytes),
    );
    (reply === "200 stored" ? acknowledged : refused).push(`${name}:${bytes}`);
  }

  async expectNoLostNote(): Promise<void> {
    expect((await this.get("/notes")).split(" ")).toEqual(expect.arrayContaining(this.notes.acknowledged));
  }

  /** Queues a job, and returns the line that the worker writes for it. */
  async order(): Promise<string> {
    const doneCount = this.site.lines("jobs").length;
    expect(await this.get("/order")).toMatch(/^200 /);
    return await until(() => this.site.lines("jobs")[doneCount]);
  }

  /** Ends each `dister run`, and expects that it had no reason to warn of the program. */
  async stop(): Promise<void> {
    const { instances } = await readApplication(this.#cluster.client, "shop");
    expect(instances.flatMap(({ report }) => report!.processes.flatMap(({ lastEnd }) => lastEnd ?? []))).toEqual([]);
    for (const run of this.#runs) {
      expect((await run.signal("SIGTERM")).code).toBe(0);
      expect(run.output).not.toMatch(/was killed|listens on all addresses|may have lost a job|EACCES/);
    }
  }

  #write(files: Files): void {
    for (const [file, content] of Object.entries(files)) this.site.write(join("repository", file), content);
  }

  async #commit(): Promise<void> {
    await this.site.execute([...GIT, "add", "--all"]);
    await this.site.execute([...GIT, "commit", "--message", "A release"]);
  }

  /** Waits until all processes of all types serve. A standby gets no new visitors, and may stay. */
  async #settled(): Promise<void> {
    await until(async () => {
      const { instances } = await readApplication(this.#cluster.client, "shop");
      return instances.every(
        ({ report }) => report?.isChanging === false && report.processes.every(({ state }) => state === "serving"),
      );
    });
  }
}

/** Returns the status and the body of a reply. `fetch` cannot set the header Host. */
async function ask(options: RequestOptions, body?: string): Promise<string> {
  const reply = await new Promise<IncomingMessage>((resolve, reject) => {
    request({ host: "127.0.0.1", agent: false, ...options }, resolve)
      .on("error", reject)
      .end(body);
  });
  return `${reply.statusCode} ${await text(reply)}`;
}

async function startMachine(shop: ExampleShop): Promise<Machine> {
  const cluster = await startTestCluster(1);
  onTestFinished(() => cluster.stop());
  return new Machine(cluster, shop);
}

/** Starts Redis, and returns the line of the environment that names it. */
async function startRedis(): Promise<string> {
  const broker = await startServer({
    ...redis,
    prepare() {},
    args: ({ port }) => ["--bind", "127.0.0.1", "--port", String(port), "--save", ""],
  });
  onTestFinished(() => broker.end());
  return `REDIS_URL=redis://127.0.0.1:${broker.port}`;
}

/**
 * Deploys the second release, and expects that each visit got the page of one of the two, and that no acknowledged note is lost.
 * Returns the path of the style sheet.
 */
async function expectDeploy(machine: Machine): Promise<string> {
  const { acknowledged, refused } = machine.notes;
  await machine.storeNote(3_000_000);
  expect(refused).toEqual([]);
  const first = await machine.get("/");
  const style = first.split(", ")[2]!;
  expect(first).toBe(`200 tea, ${SECRET}, ${style}`);
  const second = `200 tea for 3, ${SECRET}, ${style}`;
  expect(await machine.deployUnderLoad()).toEqual([first, second]);
  expect(await machine.get("/")).toBe(second);
  await machine.storeNote(7);
  expect(acknowledged.at(-1)).toMatch(/:7$/);
  await machine.expectNoLostNote();
  console.log(`${acknowledged.length} notes were acknowledged, and ${refused.length} were refused`);
  return style;
}

/** Like {@link expectDeploy}, for an application with a worker, and with rules for its host name and for TLS. */
async function expectDeployWithWorker(machine: Machine): Promise<string> {
  await machine.run(["web", "worker"]);
  expect(await machine.getWithoutNginx("/up", { "X-Forwarded-Proto": "https" })).toMatch(/^40[03] /);
  expect(await machine.getWithoutNginx("/up", { Host: "shop.example" })).toMatch(/^301 /);
  expect(await machine.order()).toBe(`tea, ${SECRET}`);
  const style = await expectDeploy(machine);
  expect(await machine.order()).toBe(`tea for 3, ${SECRET}`);
  return style;
}

const succeeds = async (program: string, ...args: string[]) => (await outcomeOf(program, args)).code === 0;

beforeEach(({ skip }) => skip(!isInstalled("git") || !isInstalled("nginx"), "git or nginx is not installed"));

test("the guide's files migrate with a dev dependency, pass on a WebSocket, and explain a write into the release", async () => {
  const machine = await startMachine(GUIDE_SHOP);
  await machine.store([]);
  await machine.run(["web"]);
  const socket = new WebSocket(`ws://127.0.0.1:${machine.frontPort}`);
  expect(await Promise.race([once(socket, "message"), once(socket, "close")])).toMatchObject([{ data: "hello" }]);
  const output = await machine.failedDeploy(GUIDE_SHOP.second);
  expect([output, output.match(HINT)?.length]).toEqual([expect.stringContaining("EACCES"), 1]);
});

test("nextjs.yaml builds Next.js with its dev dependencies, and deploys it without a failed request", async () => {
  const machine = await startMachine(NEXT_SHOP);
  await machine.store([]);
  await machine.run(["web"]);
  expect(await machine.get(await expectDeploy(machine))).toMatch(/^200 body/);
  expect(machine.notes.refused).toEqual([]);
  await machine.get("/about");
  await until(() => existsSync(machine.path("releases/current/.next/server/route-cache")));
  await machine.stop();
});

test("rails.yaml migrates and deploys Rails with Sidekiq, without a failed request", async (context) => {
  context.skip(installed(redis) === undefined, "Redis is not installed");
  const hasGems = await succeeds("/usr/bin/ruby", "-e", "%w[rails sqlite3 puma sidekiq].each { |name| gem name }");
  context.skip(!hasGems, "Debian's ruby-rails, ruby-sqlite3, puma, or ruby-sidekiq is not installed");
  const machine = await startMachine(RAILS_SHOP);
  await machine.store([await startRedis(), "DATABASE_URL=sqlite3:storage/production.sqlite3"]);
  const style = await expectDeployWithWorker(machine);
  expect(style).toMatch(/^\/assets\/application-\w+\.css$/);
  expect(await machine.get(style)).toMatch(/^200 /);
  expect(machine.notes.refused).toEqual([]);
  expect(await machine.failedDeploy(machine.edited("dister.yaml", "[storage]", "[db]"))).toContain(
    "only data and no code",
  );
  await machine.expectNoLostNote();
  await machine.stop();
});

test("django.yaml migrates and deploys Django with Celery, and a SQLite file in the release fails the deploy", async (context) => {
  context.skip(installed(redis) === undefined, "Redis is not installed");
  const hasPackages = await succeeds("/usr/bin/python3", "-c", "import ensurepip, django, gunicorn, celery, redis");
  context.skip(
    !hasPackages,
    "Debian's python3-venv, python3-django, gunicorn, celery, or python3-redis is not installed",
  );
  const machine = await startMachine(DJANGO_CELERY_SHOP);
  await machine.store([await startRedis()]);
  const style = await expectDeployWithWorker(machine);
  expect(existsSync(machine.path(style.replace("/static", "releases/current/staticfiles"))), style).toBe(true);
  for (const line of blocksOf(GUIDE, "Uploads and other data", "python")[0]!)
    expect(DJANGO_CELERY_SHOP.file).toContain(line);
  const asGenerated = machine.edited("shop/settings.py", "data/db.sqlite3", "db.sqlite3");
  for (const mistake of [asGenerated, machine.edited("dister.yaml", "[data,", "[db.sqlite3,")]) {
    const output = await machine.failedDeploy(mistake);
    expect([output, output.match(HINT)?.length]).toEqual([expect.stringContaining("unable to open database"), 1]);
  }
  await machine.expectNoLostNote();
  await machine.stop();
});
