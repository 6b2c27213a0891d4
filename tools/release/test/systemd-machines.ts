// Boots Debian machines with a real systemd side by side, with systemd-nspawn. Each machine has a network namespace, and a bridge
// in one more namespace joins them. The host gets no address and no route, so the machines can reach only each other.

import { spawnSync } from "node:child_process";
import {
  accessSync,
  constants,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { Child, type Ended, eventually, until } from "@dister/testing/internal";
import { inject } from "vitest";
import { run } from "../src/run.ts";

/** A Debian system with systemd, sudo, git, and nginx. `.ci/run deep` builds it. */
const DEBIAN_ROOT = process.env["DEBIAN_ROOT"] ?? "";
/** The exit code of systemd-nspawn for a machine that wants to reboot. */
const REBOOT = 133;
const PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** False without root, the programs, or the Debian root, and in a container that may not create namespaces and cgroups. */
export function canBootMachines(): boolean {
  if (process.getuid?.() !== 0 || !existsSync(DEBIAN_ROOT)) return false;
  try {
    for (const cgroup of ownCgroups()) accessSync(cgroup, constants.W_OK);
  } catch {
    return false;
  }
  const probe = "unshare --net --mount --pid --fork ip link add probe type bridge && systemd-nspawn --version";
  return spawnSync("sh", ["-c", probe]).status === 0;
}

/** Returns a directory with Node.js and the packed packages, which becomes the `/usr/local` of each machine. */
export async function installPackages(work: string, tarballs = inject("released").tarballs): Promise<string> {
  const local = join(work, "local");
  const needed = tarballs.filter((file) => /dister-(client-)?\d[^/]*$/.test(file));
  await run("npm", ["install", "--global", `--prefix=${local}`, "--offline", ...needed], work);
  cpSync(process.execPath, join(local, "bin/node"), { dereference: true });
  return local;
}

/** The machines of one test file. Call {@link close} also after a failure. */
export class Network {
  readonly #directory: string;
  readonly #prefix = `dister-${process.pid}`;
  readonly #machines: SystemdMachine[] = [];
  readonly #namespaces: string[] = [];

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Boots a machine for each name, with a copy of `local` as its `/usr/local`. */
  async boot(names: readonly string[], local: string): Promise<SystemdMachine[]> {
    const hub = await this.#addNamespace("hub");
    await ip(hub, "link add bridge up type bridge");
    for (const [index, name] of names.entries()) {
      const namespace = await this.#addNamespace(name);
      const machine = new SystemdMachine(name, `10.41.0.${index + 1}`, namespace, join(this.#directory, name));
      this.#machines.push(machine);
      await ip(hub, `link add name ${name} up master bridge type veth peer name eth0 netns ${namespace}`);
      await ip(namespace, `address add ${machine.address}/24 dev eth0`);
      for (const link of ["lo", "eth0"]) await ip(namespace, `link set ${link} up`);
      await run("cp", ["--archive", "--reflink=auto", DEBIAN_ROOT, machine.root], "/");
      await run("cp", ["--archive", "--reflink=auto", `${local}/.`, join(machine.root, "usr/local")], "/");
      machine.write("/etc/hostname", name);
      machine.write("/etc/hosts", `127.0.0.1 localhost ${name}`);
    }
    await Promise.all(this.#machines.map((machine) => machine.boot()));
    return this.#machines;
  }

  async close(): Promise<void> {
    try {
      await Promise.all(this.#machines.map((machine) => machine.destroy()));
    } finally {
      for (const namespace of this.#namespaces) await run("ip", ["netns", "delete", namespace], "/");
    }
  }

  async #addNamespace(name: string): Promise<string> {
    const namespace = `${this.#prefix}-${name}`;
    await run("ip", ["netns", "add", namespace], "/");
    this.#namespaces.push(namespace);
    return namespace;
  }
}

export class SystemdMachine {
  readonly name: string;
  readonly address: string;
  /** The directory of the host that is the `/` of the machine. */
  readonly root: string;
  readonly #namespace: string;
  readonly #cgroups: readonly string[];
  #nspawn: Child | undefined;

  constructor(name: string, address: string, namespace: string, root: string) {
    this.name = name;
    this.address = address;
    this.root = root;
    this.#namespace = namespace;
    this.#cgroups = ownCgroups().map((parent) => join(parent, namespace));
  }

  /** Resolves when systemd has started all units. */
  async boot(): Promise<void> {
    // A systemd takes over the cgroup in which it starts, so each machine gets one of its own.
    for (const cgroup of this.#cgroups) mkdirSync(cgroup);
    const enter = this.#cgroups.map((cgroup) => `echo $$ > '${cgroup}/cgroup.procs'`).join(" && ");
    const nspawn = new Child([
      ...["sh", "-c", `${enter} && exec "$@"`, "sh"],
      // If the test is killed, the machine shuts down.
      ...["setpriv", "--pdeathsig", "TERM", "systemd-nspawn", "--quiet", "--boot", "--directory", this.root],
      ...["--machine", this.#namespace, "--register=no", "--keep-unit", "--console=pipe", "--link-journal=no"],
      ...["--resolv-conf=off", `--network-namespace-path=/run/netns/${this.#namespace}`],
    ]);
    this.#nspawn = nspawn;
    const isUp = async (): Promise<boolean> => {
      if (nspawn.hasEnded) throw new Error(`${this.name} has not booted:\n${nspawn.output}`);
      // Until the child of systemd-nspawn has become systemd, it can still be in the namespaces of the host.
      if (this.#initPid() === undefined) return false;
      return /^(running|degraded)/.test((await this.attempt("systemctl is-system-running --wait")).stdout);
    };
    await until(isUp, () => `the boot of ${this.name}:\n${nspawn.output}`);
  }

  /** Shuts the machine down in order, and boots it again when `whileDown` has ended. */
  async reboot(whileDown?: () => Promise<unknown>): Promise<void> {
    await this.attempt("systemctl reboot");
    const { code, stderr } = await this.#nspawn!.ended;
    if (code !== REBOOT) throw new Error(`${this.name} has ended with ${code} instead of rebooting:\n${stderr}`);
    await this.destroy();
    await whileDown?.();
    await this.boot();
  }

  /** Ends all processes of the machine at once, and removes its cgroups. */
  async destroy(): Promise<void> {
    const nspawn = this.#nspawn;
    if (nspawn?.hasEnded === false) {
      process.kill(this.#initPid() ?? nspawn.pid, "SIGKILL");
      await nspawn.ended;
    }
    // The kernel refuses until the last process has left.
    for (const cgroup of this.#cgroups.filter(existsSync)) await eventually(() => removeCgroup(cgroup));
  }

  /** Starts a shell script as root in the machine. */
  start(script: string): Child {
    const pid = this.#initPid();
    if (pid === undefined) throw new Error(`${this.name} is not running`);
    const enter = ["nsenter", "--target", String(pid), "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd"];
    return new Child([...enter, "env", "-i", `PATH=${PATH}`, "HOME=/root", "bash", "-ec", script]);
  }

  attempt(script: string): Promise<Ended> {
    return this.start(script).ended;
  }

  /** Returns the standard output of a script. @throws Error with all output if the script fails. */
  async sh(script: string): Promise<string> {
    const { code, stdout, stderr } = await this.attempt(script);
    if (code !== 0) throw new Error(`${this.name}: ${script}\nhas ended with ${code}:\n${stdout}${stderr}`);
    return stdout.trim();
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(join(this.root, path)), { recursive: true });
    writeFileSync(join(this.root, path), `${text}\n`);
  }

  /** Returns the id that the systemd of the machine has on the host. */
  #initPid(): number | undefined {
    const pid = this.#nspawn?.pid;
    const children = readProc(`${pid}/task/${pid}/children`).split(" ");
    return Number(children.find((child) => readProc(`${child}/comm`) === "systemd\n")) || undefined;
  }
}

function ip(namespace: string, command: string): Promise<string> {
  return run("ip", ["-netns", namespace, ...command.split(" ")], "/");
}

/** Returns the cgroups of this process in the hierarchies that systemd uses: two in the hybrid layout, otherwise one. */
function ownCgroups(): string[] {
  const pathIn = (hierarchy: string) => new RegExp(`^\\d+:${hierarchy}:(.*)$`, "m").exec(readProc("self/cgroup"))![1]!;
  if (!existsSync("/sys/fs/cgroup/unified")) return [join("/sys/fs/cgroup", pathIn(""))];
  return [join("/sys/fs/cgroup/unified", pathIn("")), join("/sys/fs/cgroup/systemd", pathIn("name=systemd"))];
}

function removeCgroup(path: string): void {
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (entry.isDirectory()) removeCgroup(join(path, entry.name));
  }
  rmdirSync(path);
}

/** Returns an empty text if the process has ended. */
function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, "utf8");
  } catch {
    return "";
  }
}
