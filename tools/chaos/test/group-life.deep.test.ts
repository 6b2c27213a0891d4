import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import type { Scenario } from "./group-life.ts";

const LIFE = fileURLToPath(new URL("group-life.ts", import.meta.url));

it.for<[string, Scenario]>([
  [
    "a server with a copy of the leader's configuration is refused, and joins once it has its own",
    "copiedConfiguration",
  ],
  [
    "two halves that have bootstrapped two clusters both report it, and the guide's steps make them one",
    "healedPartition",
  ],
  ["servers that get their addresses late join the running cluster", "lateAddresses"],
  ["servers that all restart with new addresses find each other", "newAddresses"],
  ["of three servers with the same restored backup, at most one serves", "restoreOnEveryServer"],
  ["two servers with empty directories make no cluster, and the client node follows the recovery", "emptyDirectories"],
  ["a client node follows a recovery while a server of the old cluster still runs", "leftoverServer"],
  ["three clones with a service file get their own names and instances", "renamedClones"],
  ["servers with only a scan are told to set MinNode, and an early client node finds them", "scanWithoutMinNode"],
  ["no write fails or is lost while all servers get empty disks", "replaceInPlace"],
  ["no write fails or is lost while all servers get empty disks and new names", "replaceWithNewNames"],
  ["no write fails or is lost while all servers get empty disks and new addresses", "replaceAtNewAddresses"],
  [
    "no write fails or is lost while all servers get empty disks, new names, and new addresses",
    "replaceWithNewMachines",
  ],
  ["servers that have all moved find each other if one of them lists the others", "movedWithOneList"],
  ["servers in a network that is larger than the scan report it, and form one cluster with Peers", "largeNetwork"],
  ["servers without a private address to scan from form a cluster when all Peers answer", "nothingToScan"],
  ["a server with only IPv6 addresses is warned, and is reached with another Listen", "onlyIpv6"],
  ["a server with too many networks to scan joins through Peers", "tooManyNetworks"],
  ["a client node that has lost its Ip is a problem until Ip is corrected", "movedClientNode"],
  ["a single server without Ip has the address of its machine, also after a restore and a move", "loneServer"],
  ["a server that has listened on loopback gets the address of its machine with another Listen", "openedServer"],
  ["servers that reach each other over loopback have the address of their machine", "serversOfOneMachine"],
  ["a single server on a machine with several addresses is a problem until Ip is one of them", "severalAddresses"],
])("%s", async ([, scenario], test) => {
  const { stdout } = await promisify(execFile)(process.execPath, ["--conditions=@dister/source", LIFE, scenario]);
  test.skip(stdout === "", "this machine allows no network namespaces");
  expect(stdout).toBe("passed\n");
});
