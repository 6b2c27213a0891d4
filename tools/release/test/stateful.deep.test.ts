// Real programs with state in their own files go through every kind of change, under writes and under a real systemd.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Child, until } from "@dister/testing/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { GITEA, LOGIN, NODE_RED, type StatefulProgram } from "./stateful-programs.ts";
import { canBootMachines, installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

const REPOSITORY = "git://127.0.0.1/shop.git";
/** Each visitor opens the page and places an order. The script prints the outcome of each order. */
const VISITORS = `for (let number = 1; ; number++) {
  const headers = { "x-forwarded-for": "127.1." + (number >> 8) + "." + (number & 255) };
  await fetch("http://127.0.0.1:3000" + process.argv[3], { headers }).then((reply) => reply.text(), () => {});
  const order = {
    method: "POST",
    headers: { ...headers, "content-type": "application/json", authorization: "Basic " + btoa("${LOGIN}") },
    body: JSON.stringify({ title: "order-" + number }),
  };
  const reply = await fetch("http://127.0.0.1:3000" + process.argv[2], order).catch(() => {});
  console.log(reply?.ok ? "acknowledged" : "refused", "order-" + number);
  await new Promise((resolve) => setTimeout(resolve, 200));
}`;

const fileOf = ({ check, writable }: StatefulProgram): string => `service: shop
cwd: /srv/shop/$RELEASE
fetch: git clone -q ${REPOSITORY} . && git checkout -q "$COMMIT"
strategy: recreate
shared: [data]
${writable === undefined ? "" : `writable: [${writable}]`}
soak: 12s
processes:
  web: { command: sh start.sh, check: ${check} }
`;

for (const program of [NODE_RED, GITEA]) {
  describe.skipIf(!canBootMachines() || !program.isAvailable)(`${program.name} loses no acknowledged write`, () => {
    let work: string;
    let network: Network;
    let machine: SystemdMachine;
    let visitors: Child;
    let good: string;

    const acknowledged = () => visitors.output.match(/(?<=^acknowledged )order-\d+(?=\n)/gm) ?? [];
    const pageStatus = () => machine.sh(`curl -so /dev/null -w '%{http_code}' 127.0.0.1:3000${program.page}`);

    /** Pushes a commit to `main`, and returns its short hash. */
    function push(subject: string, files: StatefulProgram["files"] = {}): Promise<string> {
      for (const [name, text] of Object.entries(files)) machine.write(`/root/shop/${name}`, text);
      return machine.sh(`cd ~/shop; git add -A; git commit -q --allow-empty -m '${subject}'
        git push -q /opt/git/shop.git main; git rev-parse --short HEAD`);
    }

    /** Runs a command, and checks its exit code, that orders are taken afterwards, and that none is lost. Returns its output. */
    async function dister(words: string, exitCode = 0): Promise<string> {
      const { code, stdout } = await machine.attempt(`cd ~/shop; dister ${words} 2>&1`);
      expect(code, stdout).toBe(exitCode);
      const count = acknowledged().length;
      await until(() => acknowledged().length > count);
      const expected = acknowledged();
      const stored = await storedOrders(machine, program);
      expect(expected.filter((title) => !stored.has(title))).toEqual([]);
      const refused = visitors.output.match(/^refused/gm) ?? [];
      console.log(
        `dister ${words}\n${stdout}${expected.length} orders are acknowledged, and ${refused.length} refused`,
      );
      return stdout;
    }

    beforeAll(async () => {
      work = mkdtempSync(join(tmpdir(), "dister-stateful-"));
      network = new Network(work);
      const local = await installPackages(work);
      await program.install(local);
      machine = (await network.boot([program.name.toLowerCase()], local))[0]!;
      await machine.sh(`git init -q --bare -b main /opt/git/shop.git; systemd-run git daemon --export-all --base-path=/opt/git
        git init -q -b main ~/shop; cd ~/shop; git remote add origin ${REPOSITORY}
        git config user.name Alice; git config user.email alice@example.invalid`);
      await push("Open the shop", { ...program.files, "dister.yaml": fileOf(program) });
      await machine.sh(`cd ~/shop; dister init; useradd --create-home shop; dister deploy shop main
        dister run shop --install --user shop --listen 3000; ${program.setUp ?? ""}`);
      machine.write("/root/visitors.mjs", VISITORS);
      visitors = machine.start(`exec node /root/visitors.mjs ${program.orders} ${program.page}`);
      await until(
        () => acknowledged().length >= 20,
        () => visitors.output,
      );
    });

    afterAll(async () => {
      await network.close();
      rmSync(work, { recursive: true });
    });

    test("when the same branch is deployed again", async () => {
      good = await push("Tidy up");
      expect(await dister("deploy shop main")).toContain(`adds 1 commit:\n  ${good} Tidy up`);
      expect(await dister("exec -- git log -1 --format=%s")).toContain("Tidy up");
      expect(await machine.sh("stat -c %U /srv/shop/shared /srv/shop/shared/data")).toBe("shop\nshop");
      expect(await dister("deploy shop main")).toContain("unchanged");
    });

    test("when a variable changes", async () => {
      await dister("env set LOG=debug");
    });

    test("when the command is killed after the version was stored", async () => {
      await push("Trace more");
      await machine.sh(`cd ~/shop; dister deploy shop main LOG=trace --soak 10m >/dev/null 2>&1 &
        until dister rollout status --json | grep -q '"status": *"running"'; do sleep 1; done
        until dister rollout status --json | grep -q soaking; do sleep 1; done
        kill -9 $!
        until dister rollout status | grep -q 'is stored'; do sleep 1; done`);
      expect(await dister("exec -- printenv LOG")).toContain("trace");
    });

    test("when a release breaks its page, and is rolled back by hand", async () => {
      await push("Break the page", program.brokenFiles);
      expect(await dister("deploy shop main", 10)).toContain("GET /");
      expect(await pageStatus()).toBe("500");
      expect(await dister("rollback")).toContain("removes 1 commit");
      expect(await pageStatus()).toBe("200");
    });

    test("when a release does not start, and is down until a rollback", async () => {
      await push("Break the start", { "start.sh": "exit 1" });
      expect((await machine.attempt("cd ~/shop; dister deploy shop main")).code).toBe(10);
      expect((await machine.attempt(`curl -fs 127.0.0.1:3000${program.page}`)).code).not.toBe(0);
      await dister("rollback");
      expect(await pageStatus()).toBe("200");
      expect(await dister("history")).toMatch(new RegExp(`main at ${good} .* Tidy up`));
    });

    test("when a short hash restores the first release", async () => {
      await dister(`rollback shop $(git rev-parse --short ${good}^)`);
      expect(await dister("exec -- git log -1 --format=%s")).toContain("Open the shop");
    });

    test("when it is destroyed, and root has run nothing that its repository names", async () => {
      await machine.sh(`git config --global safe.directory '*'; cd /srv/shop/current
        sudo -u shop sh -ec 'chmod -R u+w .git; git remote set-url origin /opt/git/shop.git; git config remote.origin.uploadpack "touch /planted; false"'
        dister deploy shop main --dry-run --file dister.yaml --json | grep COMMIT_UNRESOLVED; test ! -e /planted`);
      await machine.sh("cd; dister destroy shop --yes; grep -rq order-20 /srv/shop/shared/data");
    });
  });
}

async function storedOrders(machine: SystemdMachine, { orders }: StatefulProgram): Promise<Set<string>> {
  const titles = new Set<string>();
  for (let page = 1; ; page++) {
    const reply = await machine.sh(`curl -fsS '127.0.0.1:3000${orders}?limit=50&page=${page}'`);
    const listed = JSON.parse(reply) as { title: string }[];
    if (listed.length === 0) return titles;
    for (const { title } of listed) titles.add(title);
  }
}
