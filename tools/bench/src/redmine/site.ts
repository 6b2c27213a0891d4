// One Redmine under `dister run`, behind nginx.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { ROOT } from "@dister/build";
import { Child, reservePorts } from "@dister/testing/internal";
import { copyRedmine, createInstance } from "./copy.ts";
import type { Release } from "./releases.ts";

export const OLD = "v1";
export const NEW = "v2";

const DISTER = [process.execPath, join(ROOT, "apps/cli/bin/dister.js")];
const WEB = { command: "exec puma -e production -b tcp://127.0.0.1:$PORT", check: "/login" };

export class Site {
  readonly #directory: string;
  readonly #url: string;
  readonly #children: Child[] = [];

  constructor(directory: string, url: string) {
    this.#directory = directory;
    this.#url = url;
  }

  /** Runs the old release, and returns the port of nginx. */
  async open(release: Release, database: string): Promise<number> {
    const service = release.name;
    await createInstance(this.#directory, database);
    await copyRedmine(this.#directory, OLD, release.oldEdits ?? []);
    // JSON is valid YAML.
    const settings = { service, cwd: join(this.#directory, "$RELEASE"), strategy: "canary", processes: { web: WEB } };
    await writeFile(join(this.#directory, "dister.yaml"), JSON.stringify(settings));
    const first = this.dister("deploy", service, OLD);
    if ((await first.ended).code !== 0) throw new Error(`The old release was not stored:\n${first.output}`);

    const [front, port] = await reservePorts(2);
    await writeFile(join(this.#directory, "nginx.conf"), nginxConfig(front!, port!));
    this.#start(["nginx", "-p", this.#directory, "-c", "nginx.conf"]);
    const run = this.dister("run", service, `--listen=${port}`, "--state-dir=state", "--host=127.0.0.1");
    await run.prints(/the cluster lists \S+ as passing/);
    while (!(await fetch(`http://127.0.0.1:${front}/login`)).ok) await delay(500);
    await copyRedmine(this.#directory, NEW, release.edits);
    return front!;
  }

  dister(...args: string[]): Child {
    return this.#start([...DISTER, ...args]);
  }

  /** Ends all processes, and returns all that they have printed. */
  async close(): Promise<string> {
    for (const child of this.#children.toReversed()) if (!child.hasEnded) await child.signal("SIGTERM");
    return this.#children.map(({ process, output }) => `$ ${process.spawnargs.join(" ")}\n${output}`).join("\n");
  }

  #start(command: readonly string[]): Child {
    const child = new Child(command, { cwd: this.#directory, env: { DISTER_URL: this.#url } });
    this.#children.push(child);
    return child;
  }
}

function nginxConfig(front: number, port: number): string {
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${kind};`);
  return `daemon off; master_process off; pid nginx.pid; error_log stderr; events {}
    http { access_log access.log; ${paths.join(" ")}
      server { listen 127.0.0.1:${front};
        location / { proxy_pass http://127.0.0.1:${port};
          proxy_set_header Host $http_host; proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; } } }`;
}
