// Who the machines are, and what they do. Every process of the benchmark derives that from a machine's number.

/** The machines of a group come from one image: they use one invitation, and run the same four services. */
export const GROUP_SIZE = 50;
export const INSTANCES_PER_MACHINE = 4;
/** How often a machine checks each of its instances. */
export const INTERVAL_MS = 10_000;
/** The first machines are `disterd` processes. */
export const DAEMON_COUNT = 3;
/** The service for which all machines ask. It is one of the services of the first group. */
export const COMMON_SERVICE = "common";
/** A service for which only the first group asks. */
export const GROUP_SERVICE = "group0-1";
/** The id and the tag of the instance whose address the benchmark changes. It belongs to no machine. */
export const MARKER = "marker";
/** The services that run outside the fleet, such as databases. Only the real work has them. */
export const BACKENDS: readonly string[] = Array.from({ length: 300 }, (_, at) => `backend${at}`);
/** The prefix of all keys and locks that the machines write. */
export const KEY_PREFIX = "fleet/";
/** The prefixes of the locks of dister and of Consul. The name of the holder's machine follows. */
export const LOCK_PREFIXES = { dister: `${KEY_PREFIX}locks/`, consul: `${KEY_PREFIX}leaders/` };
/** The TTLs of the programs. None equals the lease of an agent, so that the census can tell the leases apart. */
export const TTLS_MS = { lease: 14_000, check: 15_000, lock: 5_000, session: 10_000 };
/** All nodes have the same ports, each on its own address. They lie below the ports that the system assigns. */
export const PORTS = { raft: 24_166, repl: 24_167, api: 24_168, dns: 24_169, consul: 24_170, program: 24_171 };

const ADDRESSES_PER_BLOCK = 250;
/** The successors of replaced machines have their addresses from this block on. */
const SUCCESSOR_BLOCK = 100;
/** One of this many machines is replaced again and again. */
const REPLACED_AMONG = 100;
const NAMES_PER_MACHINE = 100;

/** With the light work, a machine only has its instances checked, and asks for five names. */
export type Work = "real" | "light";

/** Where one run takes place. */
export interface Site {
  /** The checkouts whose code runs in the servers, and in the client nodes. */
  readonly roots: { readonly servers: string; readonly nodes: string };
  /** Contains a directory for each node. */
  readonly directory: string;
  /** The first two bytes of all addresses, such as `127.42`. */
  readonly network: string;
  readonly work: Work;
}

export interface MachinePlan {
  readonly number: number;
  readonly name: string;
  readonly address: string;
  readonly directory: string;
  readonly work: Work;
  /** The services of which the machine has an instance. */
  readonly services: readonly string[];
  /** The names for which it asks in turn. The common service and its own services come first. */
  readonly asked: readonly string[];
  readonly usesDns: boolean;
  /** Such a machine uses the Consul API, and writes on the bad days. */
  readonly hasSession: boolean;
  /** Whether it holds a lock of dister's own API. */
  readonly hasLock: boolean;
  /** The file with the token of its programs. */
  readonly tokenFile: string;
  /** A machine can vanish on a bad day, or be replaced. Each fate has its own hosts. */
  readonly fate: "stays" | "vanishes" | "replaced";
}

/** @param generation - how many machines with this number were replaced before. */
export function planOf(site: Site, number: number, generation = 0): MachinePlan {
  const { network, work } = site;
  const isReal = work === "real";
  const name = generation === 0 ? nameOf(number) : `${nameOf(number)}-${generation}`;
  const [block, place] =
    generation === 0
      ? [1 + Math.floor(number / ADDRESSES_PER_BLOCK), number % ADDRESSES_PER_BLOCK]
      : [SUCCESSOR_BLOCK + generation, Math.floor(number / REPLACED_AMONG)];
  const directory = `${site.directory}/${name}`;
  const services = servicesOf(groupOf(number));
  const near = [...new Set([COMMON_SERVICE, ...services])];
  const sharesToken = isReal && [2, 6].includes(number % 10);
  return {
    number,
    name,
    address: `${network}.${block}.${1 + place}`,
    directory,
    work,
    services,
    asked: isReal ? [...near, ...backendsOf(number, NAMES_PER_MACHINE - near.length)] : near,
    usesDns: number % 2 === 1,
    hasSession: number % 10 === 0,
    hasLock: isReal && number % 10 === 1,
    tokenFile: sharesToken ? sharedTokenFile(site) : `${directory}/node.token`,
    fate: fateOf(number, work),
  };
}

/** The machine without work. Its number is that of no other machine. */
export function idlePlan({ directory: parent, network }: Site): MachinePlan {
  const directory = `${parent}/m-idle`;
  return {
    ...{ number: -1, name: "m-idle", address: `${network}.0.100`, directory, tokenFile: `${directory}/node.token` },
    ...{ work: "light", services: [], asked: [], usesDns: true, hasSession: false, hasLock: false, fate: "stays" },
  };
}

export function nameOf(number: number): string {
  return `m${number}`;
}

export function isMachineName(name: string): boolean {
  return /^m\d/.test(name);
}

export function groupOf(number: number): number {
  return Math.floor(number / GROUP_SIZE);
}

export function servicesOf(group: number): string[] {
  return Array.from({ length: INSTANCES_PER_MACHINE }, (_, at) =>
    group === 0 && at === 0 ? COMMON_SERVICE : `group${group}-${at}`,
  );
}

export function sharedTokenFile({ directory }: Site): string {
  return `${directory}/shared.token`;
}

/** The names of the locks that a machine holds. */
export function locksOf({ name, work, hasLock, hasSession }: MachinePlan): string[] {
  return [
    ...(hasLock ? [LOCK_PREFIXES.dister + name] : []),
    ...(hasSession && work === "real" ? [LOCK_PREFIXES.consul + name] : []),
  ];
}

/** Each machine begins at another backend, so all backends are asked for equally often. */
function backendsOf(number: number, count: number): string[] {
  return Array.from({ length: count }, (_, at) => BACKENDS[(7 * number + at) % BACKENDS.length]!);
}

/** A fifth of the machines vanishes, so every service loses a fifth of its instances. */
function fateOf(number: number, work: Work): MachinePlan["fate"] {
  if (number % 5 === 4) return "vanishes";
  return work === "real" && number % REPLACED_AMONG === 7 ? "replaced" : "stays";
}
