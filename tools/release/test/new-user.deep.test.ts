// The path of a new user on three machines with a real systemd: from a shop under PM2 and nginx to a bad deploy that undoes itself,
// then a reboot, an upgrade of dister, and an uninstall. All commands come from the guides for PM2 and for installing.
// Each test continues from the one before.

import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { type Ended, eventually, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { run } from "../src/run.ts";
import { pack, ROOT, type Staged, stage } from "../src/staged.ts";
import { blocksOf } from "./page-blocks.ts";
import { canBootMachines, Network, type SystemdMachine } from "./systemd-machines.ts";

const COMMANDS_MAX = 15;
const NEXT_VERSION = "99.0.0";
const REPOSITORY = "/srv/git/shop.git";

/** The release `v2` passes its check, but fails all other requests. */
const shop = (tag: string): string => `require("node:http").createServer((request, response) => {
  response.statusCode = "${tag}" === "v2" && request.url !== "/up" ? 500 : 200;
  response.end("${tag} " + process.env.GREETING);
}).listen(process.env.PORT ?? 3000);`;

/** Sends POSTs to the nginx of its machine without retries, until the file /tmp/stop exists. Prints one line for each. */
const LOAD = `const endMs = Date.now() + 600_000;
(async () => {
  while (!require("node:fs").existsSync("/tmp/stop") && Date.now() < endMs) {
    const reply = await fetch("http://127.0.0.1:8080", { method: "POST", body: "order" });
    console.log(reply.status, (await reply.text()).slice(0, 20).trim());
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
})();`;

/** Returns the dister.yaml of the README, with the user's own repository. */
function deployFile(): string {
  const [, text] = /^```yaml\n(.*?)^```/ms.exec(readFileSync(join(ROOT, "apps/cli/README.md"), "utf8"))!;
  return text!.replace(/https:\S+/, `file://${REPOSITORY}`);
}

describe.skipIf(!canBootMachines())("a new user with three machines", () => {
  const setUp = blocksOf("docs/deploys/from-pm2.md", "On three machines")[0]!;
  const deploy = "dister deploy shop v2";
  let work: string;
  let network: Network;
  let machines: SystemdMachine[];
  let first: SystemdMachine;
  let dister: Staged;

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-new-user-"));
    const local = join(work, "local");
    await run("npm", ["install", "--global", `--prefix=${local}`, "--prefer-offline", "npm@11", "pm2@7"], work);
    cpSync(process.execPath, join(local, "bin/node"), { dereference: true });
    dister = (await stage(work, "https://example.invalid/dister")).find(({ name }) => name === "dister")!;
    network = new Network(work);
    machines = await network.boot(["vm1", "vm2", "vm3"], local);
    first = machines[0]!;
    await Promise.all(machines.map(runShopUnderPm2));
    await copyTarball();
  });

  afterAll(async () => {
    await network.close();
    rmSync(work, { recursive: true });
  });

  async function copyTarball(): Promise<void> {
    const [tarball] = await pack([dister], work);
    for (const machine of machines) {
      await machine.sh("rm -f /root/dister-*.tgz");
      cpSync(tarball!, join(machine.root, "root", basename(tarball!)));
    }
  }

  const expectPage = (text: string) =>
    eventually(async () => expect(await Promise.all(machines.map(pageOf))).toEqual([text, text, text]));
  const expectReady = () => eventually(() => first.sh("dister status"));

  /** Does some work while callers use each machine, and returns the status and the text of each failed request. */
  async function failuresDuring(work: () => Promise<unknown>, called = machines): Promise<string[]> {
    const loads = called.map((machine) => machine.start("rm -f /tmp/stop; exec node /srv/load.js"));
    let ends: Ended[];
    try {
      await Promise.all(loads.map((load) => load.prints(/^200/)));
      await work();
    } finally {
      for (const machine of called) await machine.sh("touch /tmp/stop");
      ends = await Promise.all(loads.map((load) => load.ended));
    }
    expect(ends.map(({ stderr }) => stderr).join("")).toBe("");
    return ends.flatMap(({ stdout }) => stdout.match(/^(?!200)\d.*/gm) ?? []);
  }

  test(`the set-up in the guide takes at most ${COMMANDS_MAX} commands, and no file but dister.yaml is written by hand`, async () => {
    await expectPage("v1 hello");
    first.write("/root/dister.yaml", deployFile());
    const places: Record<string, SystemdMachine[]> = {
      "# On each machine": machines,
      "# On the first machine": [first],
      "# On the other machines": machines.slice(1),
    };
    let targets = machines;
    let joins = [] as string[];
    let count = 0;
    for (const line of setUp) {
      if (line.startsWith("#")) targets = places[line]!;
      for (const machine of line.startsWith("#") ? [] : targets) {
        // The user pastes what earlier commands have printed.
        const typed = line.startsWith("dister join") ? joins.shift()! : line;
        expect(typed.replace(/'[^']*'|<<<|#.*/g, ""), "one command").not.toMatch(/[;&|>]/);
        const printed = await machine.sh(`cd; ${typed}`);
        if (line.startsWith("dister init")) joins = printed.match(/dister join <<< \S+/g)!;
        count++;
      }
    }
    expect(count).toBeLessThanOrEqual(COMMANDS_MAX);
    await expectPage("v1 hello");
    expect((await first.sh("dister ps shop")).match(/passing/g)).toHaveLength(2 * machines.length);
  });

  test("only root on a server gets a token without naming it", async () => {
    const refusals = [
      await first.attempt("sudo -u shop dister token ls"),
      await first.attempt("DISTER_TOKEN= dister token ls"),
    ];
    for (const { stderr } of refusals) expect(stderr).toContain("DISTER_TOKEN");
    expect(await machines[1]!.sh("dister token self")).toContain("admin");
  });

  test("a bad release undoes itself after few failed requests, and a good one fails none", async () => {
    const failures = await failuresDuring(async () => expect((await first.attempt(`cd; ${deploy}`)).code).toBe(10));
    console.log(`the bad release failed ${failures.length} requests`);
    expect(new Set(failures)).toEqual(new Set(["500 v2 hello"]));
    expect(failures.length).toBeLessThan(40);
    await expectPage("v1 hello");

    expect(await failuresDuring(() => first.sh(`cd; ${deploy.replace("v2", "v3")}`))).toEqual([]);
    await expectPage("v3 hello");
  });

  test("after a reboot of all machines, dister runs the last release, and PM2 stays off", async () => {
    await Promise.all(machines.map((machine) => machine.reboot()));
    await expectPage("v3 hello");
    await expectReady();
    expect((await first.attempt("systemctl is-active pm2-shop")).stdout).toBe("inactive\n");
  });

  test("installing a new version and restarting the nodes fails no request, and then dister run is upgraded", async () => {
    const path = join(dister.directory, "package.json");
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, "utf8")), version: NEXT_VERSION }));
    await copyTarball();
    const [restartNode, restartShop, status] = blocksOf("docs/guides/install.md", "Upgrade")[0]!;
    const failures = await failuresDuring(async () => {
      for (const machine of machines) await machine.sh(`cd; ${setUp[1]}`);
      // The programs of the old version can still deploy.
      await first.sh("dister rollback shop");
      for (const machine of machines) {
        await machine.sh(restartNode!);
        await eventually(() => first.sh(status!));
      }
    });
    expect(failures).toEqual([]);
    await until(async () => (await first.sh("dister node ls")).split(NEXT_VERSION).length === machines.length + 1);
    for (const machine of machines) await machine.sh(restartShop!);
    await expectPage("v1 hello");
  });

  test("uninstalling leaves only what the guide names, and PM2 can take over again", async () => {
    for (const machine of machines) {
      for (const line of blocksOf("docs/guides/install.md", "Uninstall")[0]!) await machine.sh(line);
      const found = await machine.sh("find /etc /usr/local /var /run -name '*dister*' -o -path '/etc/dister/*'");
      expect(found).toBe(machine === first ? "/etc/dister\n/etc/dister/root.token" : "");
      expect(await machine.sh("grep -las '[d]ister' /proc/[0-9]*/cmdline || true")).toBe("");
      await machine.sh("systemctl enable --now pm2-shop");
    }
    await expectPage("v1 hello");
  });
});

function pageOf(machine: SystemdMachine): Promise<string> {
  return machine.sh(`node -e 'fetch("http://127.0.0.1:8080").then((reply) => reply.text()).then(console.log)'`);
}

/** Gives a machine what the user has before dister: a repository with three tags, its first tag under PM2, and nginx. */
async function runShopUnderPm2(machine: SystemdMachine): Promise<void> {
  const asShop = (script: string) => machine.sh(`cd /srv/shop; sudo -u shop -H bash -ec '${script}'`);
  mkdirSync(join(machine.root, REPOSITORY), { recursive: true });
  machine.write("/srv/shop/package.json", '{ "name": "shop" }');
  machine.write("/srv/shop/.env", "GREETING=hello");
  machine.write("/srv/load.js", LOAD);
  machine.write(
    "/etc/nginx/conf.d/shop.conf",
    "server { listen 8080; location / { proxy_pass http://127.0.0.1:3000; } }",
  );
  // The machines have no way out, so npm need not try.
  machine.write("/usr/local/etc/npmrc", "offline=true\nupdate-notifier=false");
  await machine.sh("useradd --create-home shop; systemctl restart nginx");
  for (const tag of ["v1", "v2", "v3"]) machine.write(`/srv/${tag}.js`, shop(tag));
  await machine.sh(`chown -R shop /srv/shop ${REPOSITORY}`);
  await asShop(`
    git init -q; git init -q --bare ${REPOSITORY}; npm install
    git config user.name shop; git config user.email shop@example.invalid
    for tag in v3 v2 v1; do cp /srv/$tag.js server.js; git add server.js package*; git commit -qm $tag; git tag $tag; done
    git push -q --tags ${REPOSITORY}
    pm2 start server.js --name shop --instances 2 --node-args=--env-file=/srv/shop/.env; pm2 save; pm2 kill`);
  await machine.sh("pm2 startup systemd -u shop --hp /home/shop; systemctl start pm2-shop");
}
