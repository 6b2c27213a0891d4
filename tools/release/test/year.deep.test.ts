// A year in a small company, with systemd, sshd, cron, PostgreSQL, and Django. Alice works on a laptop that has neither root nor a
// private key of the service, and types the lines of the guides. Each test continues from the one before.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { eventually } from "@dister/testing/internal";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { Company, DB_PASSWORD, GUIDE } from "./company.ts";
import { migration } from "./django-shop.ts";
import { blocksOf } from "./page-blocks.ts";
import { canBootMachines, type SystemdMachine } from "./systemd-machines.ts";

const linesOf = (heading: string, page = GUIDE): string[] => blocksOf(page, heading).flat();
const [INSTALL] = linesOf("4. Install the service", "docs/deploys/deploying.md") as [string];

describe.skipIf(!canBootMachines())("a year of daily work from a laptop", () => {
  let work: string;
  let company: Company;
  let vm1: SystemdMachine;
  let vm2: SystemdMachine;
  let vm3: SystemdMachine;
  /** The releases that were stored, oldest first. */
  const releases: string[] = [];

  beforeAll(async () => {
    work = mkdtempSync(join(tmpdir(), "dister-year-"));
    company = new Company(work);
    await company.start();
    [vm1, vm2, vm3] = company.servers;
  });

  beforeEach(({ onTestFailed }) => {
    onTestFailed(async () => console.error((await vm3.attempt("dister logs shop -n 40; dister ps")).stdout));
  });

  afterAll(async () => {
    await company.close();
    rmSync(work, { recursive: true });
  });

  const pageOf = (machine: SystemdMachine) => machine.sh("curl -fsS --max-time 5 127.0.0.1:3000");
  const expectAllServe = (release: string | undefined) =>
    eventually(async () => expect(await Promise.all(company.servers.map(pageOf))).toEqual([release, release, release]));
  const migrations = () => company.query("select string_agg(name, ' ' order by name) from django_migrations");
  const deployLines = () => linesOf("Deploy").join("\n");

  test("the first migration runs once at the first install, with a password that the laptop has sealed", async () => {
    await vm1.sh("dister keypair create shop");
    await company.alice(`echo ${DB_PASSWORD} | dister env set DB_HOST=vm3 --secret DB_PASSWORD`);
    releases.push(await company.commit());
    await company.alice(deployLines());
    const keys = await vm1.sh("dister keypair export shop");
    const outputs = await Promise.all(
      company.servers.map((machine) => machine.sh(`echo ${keys} | dister keypair import; ${INSTALL} 2>&1`)),
    );
    expect(outputs.join("\n")).toContain("release |   Applying shop.0001_reports... OK");
    await expectAllServe(releases[0]);
    expect((await company.alice("dister logs --since 1h")).match(/Running migrations/g)).toHaveLength(1);
    expect(await company.laptop.sh("find / -xdev -name 'shop.*.key'")).toBe("");
  });

  test("root needs no SSH in a clone on a server, although its dister.yaml names hosts", async () => {
    await vm2.sh("git clone -q git://vm3/shop.git /root/clone; grep -q ^hosts: /root/clone/dister.yaml");
    await eventually(() => vm2.sh("cd /root/clone; dister status"));
    expect(await vm2.sh("cd /root/clone; dister restart --dry-run")).toContain("cluster: the node of this machine");
    expect((await vm2.attempt("cd /root/clone; dister rollback --local --dry-run")).stdout).toContain("Dry run");
    const { code, stderr } = await vm2.attempt("dister ps --file /root/clone/dister.yaml");
    expect([code, stderr]).toEqual([2, expect.stringContaining("Choose the cluster with --ssh")]);
  });

  test("a deploy runs its migration, and moves the link to the current release", async () => {
    company.edit("shop/migrations/0002_orders.py", migration("0001_reports", "create table orders (id int)"));
    releases.push(await company.commit());
    expect(await company.alice(deployLines())).toMatch(/Applying shop.0002_orders... OK.*passing/s);
    await expectAllServe(releases[1]);
    await eventually(async () => expect(await vm2.sh("readlink /srv/shop/current")).toContain(`${releases[1]}-`));
  });

  test("a migration that fails changes no process, and shows its error without the password", async () => {
    const pids = () => vm1.sh("pgrep -f '^python3 manage.py mailer'");
    const before = await pids();
    company.edit("shop/migrations/0003_bad.py", migration("0002_orders", `select '${DB_PASSWORD}'::int`));
    await company.commit();
    const { code, stdout } = await company.attempt(deployLines());
    await company.alice("git rm -q shop/migrations/0003_bad.py");
    expect(stdout).toMatch(/invalid input syntax.*\[DB_PASSWORD\].*may have changed the database/s);
    expect(stdout).not.toContain(DB_PASSWORD);
    expect([code, await pids(), await migrations()]).toEqual([10, before, "0001_reports 0002_orders"]);
  });

  test("the logs of three machines arrive in one list, and new lines follow", async () => {
    const [all, ofMailer, follow] = linesOf("Read logs") as [string, string, string];
    const text = await company.alice(all);
    for (const { name } of company.servers)
      expect(text).toMatch(new RegExp(`${name} web ${releases[1]} .*a visitor is here`));
    const times = text.split("\n").map((line) => line.slice(0, 19));
    expect(times).toEqual(times.toSorted());
    expect((await company.alice(ofMailer)).match(/^\S+ \S+ vm\d mailer /gm)).toHaveLength(20);
    const ofFirst = (await company.alice(`dister logs --release ${releases[0]}`)).split("\n");
    expect(new Set(ofFirst.map((line) => line.split(" ")[4]))).toEqual(new Set([releases[0]]));
    expect((await company.attempt("dister logs --release v0")).stderr).toContain("no line is from the release v0");

    const following = company.attempt(`${follow} --lines 0 | grep -m 2 'vm2 web.*a visitor'`);
    let hasEnded = false;
    void following.then(() => (hasEnded = true));
    await eventually(async () => expect([await pageOf(vm2), hasEnded]).toEqual([releases[1], true]));
    expect((await following).code).toBe(0);
    for (const machine of company.servers) await eventually(() => machine.sh("! pgrep -x journalctl"));
  });

  test("a shell runs as the user of the service, on a terminal, and with the opened password", async () => {
    const [shell, command] = linesOf("Run a command");
    expect(await company.alice(command!)).toContain("[X] 0002_orders");
    const typed = 'test -t 0 && echo "$(id -un) $PWD $DB_PASSWORD"; exit 3';
    const { code, stdout } = await company.attempt(`echo '${typed}' | script -qec '${shell}' /dev/null`);
    expect([code, stdout.replace(/-[0-9A-F]{8} /, " ")]).toEqual([
      3,
      expect.stringContaining(`shop /srv/shop/${releases[1]} ${DB_PASSWORD}`),
    ]);
  });

  test("a command ends on its host when the laptop's command is killed, and a release directory does not lead to SSH", async () => {
    const killed = company.attempt("dister exec -- sleep 7777");
    await eventually(() => vm1.sh("pgrep -fx 'sleep 7777'"));
    await company.laptop.sh("kill -KILL $(pgrep -u alice -x ssh)");
    await eventually(() => vm1.sh("! pgrep -fx 'sleep 7777'"));
    expect((await killed).stderr).toBe("");
    expect(await vm2.sh("cd /srv/shop/current; sudo -u shop dister exec -- hostname")).toBe("vm2");
  });

  test("the guide's cron job runs with the variables of the service", async () => {
    const table = blocksOf(GUIDE, "Run a cron job", "text")[0]!.join("\n");
    const [machine] = company.servers;
    machine.write("/etc/cron.d/shop", table.replace("*/5", "*"));
    const hasRun = "journalctl -u cron | grep -q 'session closed for user shop'";
    await expect.poll(async () => (await machine.attempt(hasRun)).code, { timeout: 200_000, interval: 2_000 }).toBe(0);
    await machine.sh("rm /etc/cron.d/shop");
    expect(await company.query("select distinct count(*) from reports group by date_trunc('minute', at)")).toBe("1");
  });

  test("a sealed variable and a count change from the laptop", async () => {
    const [seal, scale] = linesOf("Change variables and counts");
    await company.alice(`echo key-of-the-bank | ${seal}; ${scale}`);
    expect(await company.alice("dister exec -- printenv API_KEY")).toBe("key-of-the-bank");
    await eventually(async () => expect((await company.alice("dister ps")).match(/ web .* serving /g)).toHaveLength(9));
    await company.alice("dister scale web=default; dister status");
  });

  test("a machine starts again after an upgrade of Node.js has moved a link", async () => {
    await vm3.sh("mv /opt/node-1 /opt/node-2; ln -sf /opt/node-2/node /usr/local/bin");
    await vm3.sh("systemctl restart disterd dister-shop dister-shop@mailer");
    await expectAllServe(releases[1]);
    await eventually(() => company.alice("dister status"));
  });

  test("the SSH user gets no rights from the hosts, and the service's user none from root", async () => {
    const refusals = [
      await company.attempt("DISTER_TOKEN_FILE= dister ps"),
      await company.attempt("dister destroy --yes"),
      await company.attempt("dister exec -- dister --from-ssh relay --needs-token"),
      await company.attempt("ssh deploy@vm1 dister --from-ssh run --uninstall shop"),
    ];
    expect(refusals.map(({ code }) => code)).toEqual([9, 9, 9, 9]);
    await company.alice(String.raw`dister exec -- logger "$(printf 'x\033]0;evil\007')"`);
    expect(await company.alice("dister logs --since 1h")).not.toContain("\x1b");
    await vm2.sh(String.raw`printf 'MESSAGE=x\nSYSLOG_IDENTIFIER=%0140000d/${releases[0]}#2\n' 0 | logger --journald`);
    expect(await company.alice(`dister logs --release ${releases[0]}`)).toContain(`vm2 web ${releases[0]}`);
  });

  test("with two of three servers dead, the laptop still opens a shell, and rolls back", async () => {
    await vm1.sh(`cd; ${linesOf("Save", "docs/guides/backup.md")[0]}`);
    releases.push(await company.commit());
    await company.alice(deployLines());
    await Promise.all([vm1.destroy(), vm2.destroy()]);
    expect(await company.alice("dister exec -- printenv RELEASE")).toMatch(new RegExp(`vm1.*vm2.*${releases[2]}`, "s"));
    const [usual, local] = linesOf("Go back") as [string, string];
    expect((await company.attempt(usual)).stderr).toContain("--local");
    const { code, stdout } = await company.attempt(local);
    expect([code, stdout]).toEqual([14, expect.stringMatching(/deploy@vm1 has not followed.*deploy@vm2 has not/s)]);
    expect(await pageOf(vm3)).toBe(releases[1]);
    expect(await vm3.sh("journalctl -u disterd -p warning -o cat")).toContain('{"level":"warn"');

    await Promise.all([vm1.boot(), vm2.boot()]);
    await eventually(() => company.alice("dister reconcile --take vm3"));
    await expectAllServe(releases[1]);
  });

  test("after the restore of an old backup, the machines keep their release, and the laptop deploys again", async () => {
    releases.push(await company.commit());
    await company.alice(deployLines());
    const restore = blocksOf("docs/guides/backup.md", "Restore")[0]!.map((line) =>
      line.replace("reset", "reset --yes"),
    );
    for (const machine of company.servers) await machine.sh("systemctl stop disterd");
    await vm1.sh(`cd; ${restore.join("\n")}`);
    const withoutRestore = restore.filter((line) => !line.includes("snapshot restore"));
    for (const machine of [vm2, vm3]) await machine.sh(withoutRestore.join("\n"));
    await eventually(async () => expect((await company.attempt("dister reconcile")).code).toBe(13));
    await expectAllServe(releases[3]);
    await eventually(() => company.alice("dister reconcile --take vm2"));
    releases.push(await company.commit());
    await company.alice(deployLines());
    await expectAllServe(releases[4]);
  });

  test("after a break-in, the guide's lines lock Alice out, and a rebuilt machine serves again", async () => {
    const page = "docs/guides/securing.md";
    const [revoke, , clean] = blocksOf(page, "After a break-in") as [string[], string[], string[]];
    await vm2.sh(revoke.join("\n"));
    expect((await company.attempt("dister ps")).code).toBe(9);
    await vm2.attempt(`set +e\n${clean.join("\n")}`);
    await vm2.sh(`test ! -e /srv/shop; useradd shop; ${INSTALL}`);
    await expectAllServe(releases[4]);
  });

  test("with sudo on the hosts, one command removes the application from all of them", async () => {
    for (const machine of company.servers) machine.write("/etc/sudoers.d/deploy", "deploy ALL=(ALL) NOPASSWD: ALL");
    const [list, destroy] = linesOf("Remove an application");
    await vm1.sh("dister token create bob --deploy shop observe");
    expect(await company.alice(`DISTER_TOKEN_FILE= ${list}`)).toMatch(
      /versions.*DB_PASSWORD.*run:shop@vm3.*token bob stays/s,
    );
    const weak = await vm1.sh("dister token rm bob >&2; dister token create weak admin --deploy shop");
    expect((await company.attempt(`DISTER_TOKEN_FILE= DISTER_TOKEN=${weak} ${destroy} --yes`)).code).toBe(9);
    expect((await vm1.attempt("dister token rm weak; dister destroy shop --yes")).stderr).toContain("still runs on");
    await expectAllServe(releases[4]);
    expect(await company.alice(`DISTER_TOKEN_FILE= ${destroy} --yes`)).toMatch(/shop is removed$/);
    for (const machine of company.servers)
      await machine.sh("! pgrep -u shop && ! ls /etc/systemd/system/dister-shop* && test -d /srv/shop");
    expect(await vm3.sh("dister kv ls @deploy/; dister service ls; dister token ls")).not.toContain("shop");
  });
});
