// Cuts the network between one server and the machines. That needs a network namespace, in which the benchmark runs itself again.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";

/** A device that drops every packet in silence. A route of the type `blackhole` would give the sender an error. */
const VOID = "dister-void";
const TABLE = 100;
/** The rule for local addresses moves back, so that a cut can come before it. */
const SET_UP = `
  ip link set lo up
  ip link add ${VOID} type veth peer name ${VOID}-end
  ip link set ${VOID} arp off up
  ip link set ${VOID}-end up
  echo 1 > /proc/sys/net/ipv4/conf/${VOID}/route_localnet
  ip route add default dev ${VOID} table ${TABLE}
  ip rule add pref 100 lookup local
  ip rule del pref 0
  exec "$@"`;

export function hasOwnNetwork(): boolean {
  return readFileSync("/proc/net/dev", "utf8").includes(`${VOID}:`);
}

/** Runs this program again in a new namespace, with further arguments, and returns its exit code. */
export async function runInOwnNetwork(moreArguments: readonly string[]): Promise<number> {
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1), ...moreArguments];
  const env = { ...process.env, PATH: `${process.env["PATH"]}:/usr/sbin:/sbin` };
  const args = ["--map-root-user", "--net", "sh", "-ec", SET_UP, "sh", ...program];
  const child = spawn("unshare", args, { stdio: "inherit", env });
  process.once("exit", () => child.kill());
  const [code] = await once(child, "exit");
  return code ?? 1;
}

/**
 * Drops all packets between a server and the machines, until the result is disposed of. The servers still reach each other, and so
 * does the operator, who connects from 127.0.0.1.
 */
export function cutOff(server: string, network: string): Disposable {
  if (!hasOwnNetwork()) throw new Error("a cut needs the benchmark's own network namespace");
  const [servers, all] = [`${network}.0.0/29`, `${network}.0.0/16`];
  const rules = [
    `pref 10 from ${servers} to ${servers} lookup local`,
    `pref 20 from ${server} to ${all} lookup ${TABLE}`,
    `pref 21 from ${all} to ${server} lookup ${TABLE}`,
  ];
  const change = (verb: string, ordered: readonly string[]): void => {
    execFileSync("ip", ["-batch", "-"], { input: ordered.map((rule) => `rule ${verb} ${rule}\n`).join("") });
  };
  change("add", rules);
  return { [Symbol.dispose]: () => change("del", rules.toReversed()) };
}
