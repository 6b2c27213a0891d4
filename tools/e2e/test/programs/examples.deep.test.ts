// Each file of examples/applications takes a real application from a Git repository to its second release.

import { existsSync, readFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { startTestCluster, type TestCluster } from "@dister/daemon/testing";
import { readApplication } from "@dister/deploy/internal";
import { type Child, reservePort, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { installed, startServer } from "../../../../packages/health/test/real/process.ts";
import { redis } from "../../../../packages/health/test/real/recipes.ts";
import { DISTER, EXAMPLES, isInstalled, outcomeOf } from "../programs.ts";
import { DJANGO_CELERY_SHOP, type ExampleShop, type Files, NEXT_SHOP, RAILS_SHOP } from "./example-shops.ts";
import { Site } from "./site.ts";

const SECRET = "a-sealed-value-that-no-fetch-gets";
/** What an nginx that ends TLS would send. */
const FRONT_HEADERS = { Host: "shop.example", "X-Forwarded-Proto": "https" };
const IN_REPOSITORY = ["env", "-C", "repository"];
const GIT = [...IN_REPOSITORY, "git", "-c", "user.name=Test", "-c", "user.email=test@shop.invalid"];
const PAUSE_MS = 50;

/** One machine with a repository, and with a `dister run` for each process type. */
class Machine {
  readonly site: Site;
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
    const { file, generate, first, lock, secret } = this.#shop;
    if (generate !== undefined) await site.execute(generate);
    const example = readFileSync(join(EXAMPLES, "applications", file), "utf8");
    this.#write({ ...first, "dister.yaml": example.replaceAll("/srv/shop", this.path("releases")) });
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
    for (const type of types) {
      const machine = ["--state-dir", `state-${type}`, "--base-dir", this.path("releases"), "--host", "127.0.0.1"];
      const listen = type === "web" ? ["--listen", String(this.#port)] : [];
      this.#runs.push(this.site.dister(["run", "shop", "--process", type, ...machine, ...listen]));
    }
    for (const run of this.#runs) await run.prints(/the cluster lists \S+ as passing/);
    await this.#settled();
  }

  /** Commits the second release, and deploys it while a visitor loads the page. Returns the different pages that were seen. */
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
    const visitors = [visit(), visit()];
    try {
      await this.site.execute([...IN_REPOSITORY, ...DISTER, "deploy", "--soak", "6s"]);
      await this.#settled();
    } finally {
      isOver = true;
      await Promise.all(visitors);
    }
    return [...pages];
  }

  /** Returns the status and the body of a reply. `fetch` cannot set the header Host. */
  async get(path: string, headers: Record<string, string> = FRONT_HEADERS): Promise<string> {
    const reply = await new Promise<IncomingMessage>((resolve, reject) => {
      get({ host: "127.0.0.1", port: this.#port, path, headers, agent: false }, resolve).on("error", reject);
    });
    return `${reply.statusCode} ${await text(reply)}`;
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
      expect(run.output).not.toMatch(/was killed|listens on all addresses|may have lost a job/);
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

/** Deploys the second release, and expects that each request got the page of one of the two. Returns the path of the style sheet. */
async function expectDeploy(machine: Machine): Promise<string> {
  const first = await machine.get("/");
  const style = first.split(", ")[2]!;
  expect(first).toBe(`200 tea, ${SECRET}, ${style}`);
  const second = `200 tea for 3, ${SECRET}, ${style}`;
  expect(await machine.deployUnderLoad()).toEqual([first, second]);
  expect(await machine.get("/")).toBe(second);
  return style;
}

/** Like {@link expectDeploy}, for an application with a worker, and with rules for its host name and for TLS. */
async function expectDeployWithWorker(machine: Machine): Promise<string> {
  await machine.run(["web", "worker"]);
  expect(await machine.get("/up", { "X-Forwarded-Proto": "https" })).toMatch(/^40[03] /);
  expect(await machine.get("/up", { Host: "shop.example" })).toMatch(/^301 /);
  expect(await machine.order()).toBe(`tea, ${SECRET}`);
  const style = await expectDeploy(machine);
  expect(await machine.order()).toBe(`tea for 3, ${SECRET}`);
  return style;
}

const succeeds = async (program: string, ...args: string[]) => (await outcomeOf(program, args)).code === 0;

test("nextjs.yaml builds Next.js with its dev dependencies, and deploys it without a failed request", async (context) => {
  context.skip(!isInstalled("git"), "git is not installed");
  const machine = await startMachine(NEXT_SHOP);
  await machine.store([]);
  await machine.run(["web"]);
  expect(await machine.get(await expectDeploy(machine))).toMatch(/^200 body/);
  await machine.stop();
});

test("rails.yaml migrates and deploys Rails with Sidekiq, without a failed request", async (context) => {
  context.skip(!isInstalled("git") || installed(redis) === undefined, "git or Redis is not installed");
  const hasGems = await succeeds("/usr/bin/ruby", "-e", "%w[rails sqlite3 puma sidekiq].each { |name| gem name }");
  context.skip(!hasGems, "Debian's ruby-rails, ruby-sqlite3, puma, or ruby-sidekiq is not installed");
  const machine = await startMachine(RAILS_SHOP);
  await machine.store([await startRedis(), `DATABASE_URL=sqlite3:${machine.path("shop.sqlite3")}`]);
  const style = await expectDeployWithWorker(machine);
  expect(style).toMatch(/^\/assets\/application-\w+\.css$/);
  expect(await machine.get(style)).toMatch(/^200 /);
  await machine.stop();
});

test("django.yaml migrates and deploys Django with Celery, without a failed request", async (context) => {
  context.skip(!isInstalled("git") || installed(redis) === undefined, "git or Redis is not installed");
  const hasPackages = await succeeds("/usr/bin/python3", "-c", "import ensurepip, django, gunicorn, celery, redis");
  context.skip(
    !hasPackages,
    "Debian's python3-venv, python3-django, gunicorn, celery, or python3-redis is not installed",
  );
  const machine = await startMachine(DJANGO_CELERY_SHOP);
  await machine.store([await startRedis(), `DB_FILE=${machine.path("shop.sqlite3")}`]);
  const style = await expectDeployWithWorker(machine);
  expect(existsSync(machine.path(style.replace("/static", "releases/current/staticfiles"))), style).toBe(true);
  await machine.stop();
});
