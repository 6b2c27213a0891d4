// A small company: three servers with sshd, and a laptop. vm3 also has PostgreSQL and the Git repository of a Django site.

import type { Ended } from "@dister/testing/internal";
import { DJANGO_SHOP } from "./django-shop.ts";
import { blocksOf } from "./page-blocks.ts";
import { installPackages, Network, type SystemdMachine } from "./systemd-machines.ts";

export const GUIDE = "docs/deploys/daily-work.md";
export const DB_PASSWORD = "correct-horse-7391";
const CHECKOUT = "/home/alice/shop";

const deployFile = (): string => `service: shop
${blocksOf(GUIDE, "Set up SSH", "yaml")[0]![0]}
cwd: /srv/shop/$RELEASE
fetch: git clone -q git://vm3/shop.git . && git checkout -q "$RELEASE"
release-command: python3 manage.py migrate
soak: 6s
strategy: canary
processes:
  web: { command: "gunicorn -b $HOST:$PORT shop.wsgi", check: /up }
  mailer: { command: python3 manage.py mailer, protocol: none }`;

export class Company {
  readonly #network: Network;
  readonly #directory: string;
  servers!: [SystemdMachine, SystemdMachine, SystemdMachine];
  laptop!: SystemdMachine;

  constructor(directory: string) {
    this.#directory = directory;
    this.#network = new Network(directory);
  }

  /** Resolves when the cluster runs, and Alice has pushed the first commit. Nothing is deployed yet. */
  async start(): Promise<void> {
    const machines = await this.#network.boot(["vm1", "vm2", "vm3", "laptop"], await installPackages(this.#directory));
    const names = machines.map(({ address, name }) => `${address} ${name}`);
    for (const machine of machines) machine.write("/etc/hosts", ["127.0.0.1 localhost", ...names].join("\n"));
    this.servers = machines.slice(0, 3) as Company["servers"];
    this.laptop = machines[3]!;
    // As after the unpacking of an archive from nodejs.org.
    await this.servers[2].sh(
      "mkdir /opt/node-1; mv /usr/local/bin/node /opt/node-1; ln -s /opt/node-1/node /usr/local/bin",
    );
    await Promise.all([this.#startCluster(), this.#startDatabaseAndGit()]);
    await this.#setUpSsh();
    for (const [path, text] of Object.entries({ ...DJANGO_SHOP, "dister.yaml": deployFile() })) this.edit(path, text);
    await this.laptop.sh("chown -R alice: /home/alice");
    await this.alice("git init -q -b main; git remote add origin git://vm3/shop.git");
    await this.commit();
    await this.alice("git push -u origin main");
  }

  close(): Promise<void> {
    return this.#network.close();
  }

  /** Runs a script on the laptop, as Alice, in her checkout, and with her token. */
  attempt(script: string): Promise<Ended> {
    return this.laptop.attempt(asAlice(script));
  }

  /** Like {@link attempt}, but returns all output, and throws if the script fails. */
  alice(script: string): Promise<string> {
    return this.laptop.sh(`${asAlice(script)} 2>&1`);
  }

  edit(path: string, text: string): void {
    this.laptop.write(`${CHECKOUT}/${path}`, text);
  }

  /** Returns the name that the commit gets as a release. */
  commit(): Promise<string> {
    const git = "git -c user.name=Alice -c user.email=alice@example.invalid";
    return this.alice(`git add -A; ${git} commit -q --allow-empty -m work; git rev-parse --short=12 HEAD`);
  }

  query(sql: string): Promise<string> {
    return this.servers[2].sh(`cd /; sudo -u postgres psql -At shop -c "${sql}"`);
  }

  async #startCluster(): Promise<void> {
    const [vm1, ...others] = this.servers;
    const joins = (await vm1.sh("dister init")).match(/dister join <<< \S+/g)!;
    for (const [at, machine] of others.entries()) await machine.sh(joins[at]!);
  }

  async #startDatabaseAndGit(): Promise<void> {
    await this.servers[2].sh(`cd /etc/postgresql/*/main
      echo "listen_addresses = '*'" >> postgresql.conf
      echo 'host shop shop samenet scram-sha-256' >> pg_hba.conf
      systemctl enable --now postgresql
      sudo -u postgres psql -c "create user shop password '${DB_PASSWORD}'" -c 'create database shop owner shop'
      git init -q --bare -b main /opt/git/shop.git
      systemd-run git daemon --export-all --enable=receive-pack --base-path=/opt/git`);
  }

  async #setUpSsh(): Promise<void> {
    const [onEachMachine, [createToken, printCa]] = blocksOf(GUIDE, "Set up SSH") as [string[], [string, string]];
    const key = await this.laptop.sh(`useradd -m alice; mkdir /home/alice/.ssh; cd /home/alice/.ssh
      ssh-keygen -q -N '' -f id_ed25519 -t ed25519; cat id_ed25519.pub`);
    for (const machine of this.servers) {
      await machine.sh(`useradd shop; systemctl enable --now ssh cron; ${onEachMachine.join("\n")}`);
      machine.write("/home/deploy/.ssh/authorized_keys", key);
    }
    await this.laptop.sh("ssh-keyscan -t ed25519 vm1 vm2 vm3 > /home/alice/.ssh/known_hosts");
    this.laptop.write("/home/alice/token", await this.servers[0].sh(createToken));
    this.laptop.write("/home/alice/ca.pem", await this.servers[0].sh(printCa));
  }
}

function asAlice(script: string): string {
  const quoted = `'cd ${CHECKOUT}; ${script.replaceAll("'", String.raw`'\''`)}'`;
  return `sudo -H -u alice DISTER_TOKEN_FILE=/home/alice/token DISTER_CA_FILE=/home/alice/ca.pem bash -ec ${quoted}`;
}
