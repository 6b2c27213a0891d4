// Who the machines are, and what they do. Every process of the benchmark derives that from a machine's number.

/** The machines of a group come from one image: they use one invitation, and run the same four services. */
export const GROUP_SIZE = 50;
export const INSTANCES_PER_MACHINE = 4;
/** How often a machine checks each of its instances, and asks for each of its services. */
export const INTERVAL_MS = 10_000;
/** The first machines are `disterd` processes. */
export const DAEMON_COUNT = 3;
/** The service for which all machines ask. It is one of the services of the first group. */
export const COMMON_SERVICE = "common";
/** A service for which only the first group asks. */
export const GROUP_SERVICE = "group0-1";
/** The id and the tag of the instance whose address the benchmark changes. It belongs to no machine. */
export const MARKER = "marker";
/** All nodes have the same ports, each on its own address. They lie below the ports that the system assigns. */
export const PORTS = { raft: 24_166, repl: 24_167, api: 24_168, dns: 24_169, consul: 24_170, program: 24_171 };

const ADDRESSES_PER_BLOCK = 250;

/** Where one run takes place. */
export interface Site {
  /** The checkout whose code runs. */
  readonly root: string;
  /** Contains a directory for each node. */
  readonly directory: string;
  /** The first two bytes of all addresses, such as `127.42`. */
  readonly network: string;
}

export interface MachinePlan {
  readonly number: number;
  readonly name: string;
  readonly address: string;
  readonly directory: string;
  /** The services of which the machine has an instance. */
  readonly services: readonly string[];
  readonly asked: readonly string[];
  readonly usesDns: boolean;
  readonly hasSession: boolean;
}

export function planOf({ directory, network }: Site, number: number): MachinePlan {
  const name = nameOf(number);
  const services = servicesOf(groupOf(number));
  return {
    number,
    name,
    address: `${network}.${1 + Math.floor(number / ADDRESSES_PER_BLOCK)}.${1 + (number % ADDRESSES_PER_BLOCK)}`,
    directory: `${directory}/${name}`,
    services,
    asked: [...new Set([COMMON_SERVICE, ...services])],
    usesDns: number % 2 === 1,
    hasSession: number % 10 === 0,
  };
}

/** The machine without work. Its number is that of no other machine. */
export function idlePlan({ directory, network }: Site): MachinePlan {
  const place = { name: "m-idle", address: `${network}.0.100`, directory: `${directory}/m-idle` };
  return { number: -1, ...place, services: [], asked: [], usesDns: true, hasSession: false };
}

export function nameOf(number: number): string {
  return `m${number}`;
}

export function groupOf(number: number): number {
  return Math.floor(number / GROUP_SIZE);
}

export function servicesOf(group: number): string[] {
  return Array.from({ length: INSTANCES_PER_MACHINE }, (_, at) =>
    group === 0 && at === 0 ? COMMON_SERVICE : `group${group}-${at}`,
  );
}

/** True for the fifth of the machines that vanishes on a bad day. Every service loses a fifth of its instances. */
export function vanishes(number: number): boolean {
  return number % 5 === 4;
}
