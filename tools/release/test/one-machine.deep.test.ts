// Two fresh machines with a real systemd. On one, a new user types the README, and on the other the guide "From Git to production".

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { eventually } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { run } from "../src/run.ts";
import { blocksOf } from "./page-blocks.ts";
import { canBootMachines, Network, type SystemdMachine } from "./systemd-machines.ts";

const COMMANDS_MAX = 6;
const GUIDE = "docs/deploys/deploying.md";
const REPOSITORY = "git://127.0.0.1/shop.git";
const FILES = {
  "package.json": JSON.stringify({
    name: "shop",
    scripts: { migrate: "echo $RELEASE $(printf %s $DB_PASSWORD | wc -c) >> ~/migrations" },
  }),
  "mailer.js": 'console.log("mailer has", process.env.DB_PASSWORD.length, "characters"); setInterval(() => {}, 1000);',
  // With the file `broken`, the check still passes.
  "server.js": `const isBroken = require("node:fs").existsSync("broken");
    require("node:http").createServer(({ url }, response) => {
      response.writeHead(isBroken && url !== "/up" ? 500 : 200).end(process.env.RELEASE);
    }).listen(process.env.PORT);`,
};

const withOwnRepository = (text: string): string => text.replace(/(git@|https:\/\/)git\.example\.com\S+/, REPOSITORY);

describe.skipIf(!canBootMachines())("a new user with one machine", { concurrent: true }, () => {
  let work: string;
  let network: Network;
  let machines: SystemdMachine[];

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-one-machine-"));
    const local = join(work, "local");
    await run("npm", ["install", "--global", `--prefix=${local}`, "--prefer-offline", "npm@11"], work);
    cpSync(process.execPath, join(local, "bin/node"), { dereference: true });
    const tarball = inject("released").tarballs.find((file) => /dister-\d[^/]*$/.test(file));
    network = new Network(work);
    machines = await network.boot(["readme", "guide"], local);
    for (const machine of machines) cpSync(tarball!, join(machine.root, "root", basename(tarball!)));
    await Promise.all(machines.map(serveRepository));
  });

  afterAll(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });

  test(`the README leads from nothing to a bad deploy that undoes itself, in ${COMMANDS_MAX} commands and one file`, async () => {
    const machine = machines[0]!;
    const heading = "Deploy on one machine";
    const commands = blocksOf("apps/cli/README.md", heading).flat();
    machine.write(
      "/root/dister.yaml",
      withOwnRepository(blocksOf("apps/cli/README.md", heading, "yaml")[0]!.join("\n")),
    );
    await commit(machine, "v1");
    machine.write("/opt/work/broken", "");
    await commit(machine, "v2");
    expect(commands.length).toBeLessThanOrEqual(COMMANDS_MAX);
    for (const command of commands.slice(0, -1)) await machine.sh(`cd; ${command}`);
    expect(await machine.sh("curl -fsS 127.0.0.1:3000")).toBe("v1");

    await machine.sh("systemd-run sh -c 'while sleep 0.1; do curl -so /dev/null 127.0.0.1:3000; done'");
    const { code, stdout, stderr } = await machine.attempt(`cd; ${commands.at(-1)}`);
    console.log(stdout + stderr);
    expect([code, stdout + stderr]).toEqual([
      10,
      expect.stringMatching(/^failed: .* with v2, and for 0 of \d+ with v1/m),
    ]);
    expect(await machine.sh("curl -fsS 127.0.0.1:3000")).toBe("v1");
  });

  test("the guide leads from Git to production, with a sealed password, a migration, and a worker", async () => {
    const machine = machines[1]!;
    const type = async (heading: string): Promise<void> => {
      for (const line of blocksOf(GUIDE, heading).flat())
        console.log(await machine.sh(`cd ~/shop; echo seventeen-letters | ${withOwnRepository(line)} 2>&1`));
    };
    const tabs = "Browser tabs that stay open";
    const file = blocksOf(GUIDE, "2. Describe the application", "yaml")[0]!.join("\n");
    const collectAssets = blocksOf(GUIDE, tabs)[0]![0];
    machine.write(
      "/opt/work/dister.yaml",
      file.replace(/^fetch: .*?(?= +#|$)/m, (fetch) => `${fetch} ${collectAssets}`),
    );
    await machine.sh("cd /opt/work; mkdir -p dist/assets; echo first > dist/assets/app.1.js");
    const first = await commit(machine);
    await machine.sh(`cd; npm install --global ./dister-*.tgz; git clone -q ${REPOSITORY}`);
    await type("1. Prepare the machine");
    await type("3. Store the variables and the first release");
    await type("4. Install the service");
    const locations = ["4. Install the service", tabs].flatMap((heading) => blocksOf(GUIDE, heading, "nginx")[0]!);
    machine.write("/etc/nginx/conf.d/shop.conf", `server { listen 8080; ${locations.join("\n")} }`);
    expect(await machine.sh("systemctl restart nginx; curl -fsS 127.0.0.1:8080")).toBe(first);

    await machine.sh("cd /opt/work/dist/assets; rm app.1.js; echo second > app.2.js");
    const second = await commit(machine);
    await type("5. Deploy the next commit");
    expect(await machine.sh("curl -fsS 127.0.0.1:8080")).toBe(second);
    expect(await machine.sh("curl -fsS 127.0.0.1:8080/assets/app.1.js 127.0.0.1:8080/assets/app.2.js")).toBe(
      "first\nsecond",
    );
    expect(await machine.sh("cat /home/shop/migrations")).toBe(`${first} 17\n${second} 17`);
    await eventually(() => machine.sh(`dister logs shop --release ${second} | grep 'mailer has 17 characters'`));
    await machine.sh("! grep -r seventeen-letters /var/lib/dister* /etc");
    for (const line of blocksOf("docs/deploys/outage.md", "1. Look").flat()) await machine.sh(line);
    await machine.sh("dister restart shop --force; dister rollback shop");
    expect(await machine.sh("curl -fsS 127.0.0.1:8080")).toBe(first);
  });
});

/** Gives a machine a Git server, and a working copy in `/opt/work` that stands for the user's laptop. */
async function serveRepository(machine: SystemdMachine): Promise<void> {
  for (const [name, text] of Object.entries(FILES)) machine.write(`/opt/work/${name}`, text);
  // The machine has no way out, so npm need not try.
  machine.write("/usr/local/etc/npmrc", "offline=true\nupdate-notifier=false");
  await machine.sh(`cd /opt/work; npm install; git init -q -b main; git init -q --bare -b main /opt/git/shop.git
    git config user.name Alice; git config user.email alice@example.invalid
    systemd-run git daemon --export-all --base-path=/opt/git`);
}

/** Pushes a commit, and returns the name that it gets as a release. */
function commit(machine: SystemdMachine, tag?: string): Promise<string> {
  return machine.sh(`cd /opt/work; git add -A; git commit -q --allow-empty -m work; ${tag ? `git tag ${tag}` : ""}
    git push -q --tags /opt/git/shop.git main; git rev-parse --short=12 HEAD`);
}
