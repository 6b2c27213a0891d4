// The samples of the command line, by command.

import { rmSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { type Exclusions, fixed, growing, type Prepared, type Samples } from "./sample.ts";
import type { Site } from "./site.ts";
import {
  addLock,
  addOwner,
  addRole,
  addToken,
  addToWeb,
  all,
  any,
  anyKey,
  anyMachine,
  batchKeys,
  batchService,
  endLease,
  newName,
  newValue,
  ownService,
  removeBatchService,
  rewrittenKey,
  write,
} from "./state.ts";

export interface CommandCall {
  /** What follows the name of the command. */
  readonly args?: readonly string[];
}

/** The name of a group stands for all its commands. */
export const EXCLUDED_COMMANDS: Exclusions = {
  "sets up, stops, or repairs a node": ["up", "init", "join", "leave", "recover", "node reset", "snapshot restore"],
  "changes the members or the leader": ["node add", "node rm", "leader"],
  "works only once, or on a stopped node": ["token bootstrap", "token reset"],
  "needs the certificates of `dister init`": ["invite", "cert"],
  "runs until its caller ends it": ["watch", "console", "relay", "kv edit"],
  "is part of the start, which is measured apart": ["version", "help", "completion"],
  "belongs to deploys, which `deploys` and `rollback` measure": [
    ...["run", "deploy", "restart", "rollback", "scale", "history", "reconcile", "destroy"],
    ...["rollout", "env", "keypair", "ps", "logs", "exec"],
  ],
  "is the name of 2018 for another command": [
    ...["nodes", "addnode", "delnode", "kvs", "getkv", "addkv", "delkv"],
    ...["services", "getservice", "addservice", "delservice", "balance"],
  ],
};

const NO_WAIT = ["--wait=0"];
const words =
  (...args: string[]) =>
  (): CommandCall => ({ args });

function importOf(site: Site, content: string): Prepared<CommandCall> {
  const undo = async (): Promise<void> => {
    for (const digit of "0123456789")
      await site.call("txn.run", { body: { then: [{ op: "deletePrefix", prefix: `imported/${digit}` }] } });
  };
  return { args: [site.file("import.json", content), "--yes"], undo };
}

function exportedPairs(site: Site): { key: string; value: string }[] {
  return all(site, "exported").map((at) => ({ key: `imported/${at % 10}/k${at}`, value: newValue(site) }));
}

async function snapshotFile(site: Site): Promise<CommandCall> {
  return { args: [site.file("backup", await buffer(await site.open("cluster.snapshot", {})))] };
}

function setMachineMode(site: Site, name: string, mode: string): Promise<unknown> {
  return site.call("machine.setMode", { query: { name }, body: { mode } });
}

const KEYS: Samples<CommandCall> = {
  "kv get": fixed((site) => ({ args: [anyKey(site)] })),
  "kv put": fixed((site) => ({ args: [anyKey(site), newValue(site)] })),
  "kv incr": fixed(words("counter")),
  "kv rm": fixed(async (site) => ({ args: await write(site, [newName(site)]) })),
  "kv rm, a prefix": growing((site) => write(site, batchKeys(site)).then(words("--prefix=batch/", "--yes"))),
  "kv purge": fixed(async (site) => ({ args: [await rewrittenKey(site)] })),
  "kv ls": growing(words("app/")),
  "kv history": fixed(async (site) => ({ args: [await rewrittenKey(site)] })),
  "kv diff": fixed(async (site) => ({ args: [await rewrittenKey(site), "--show-values"] })),
  "kv rollback": fixed(async (site) => ({ args: [await rewrittenKey(site)] })),
  "kv export": growing(words("--prefix=app/")),
  "kv export, a directory": growing(async (site) => {
    await write(site, batchKeys(site));
    const path = join(site.directory, "export/");
    return { args: [path, "--prefix=batch/"], undo: async () => rmSync(path, { recursive: true }) };
  }),
  "kv import": growing((site) => {
    const lines = exportedPairs(site).map((pair) => JSON.stringify(pair));
    return importOf(site, lines.join("\n"));
  }),
  "kv import, from Consul": growing((site) => {
    const entries = exportedPairs(site).map(({ key, value }) => ({ key, flags: 0, value: btoa(value) }));
    return importOf(site, JSON.stringify(entries, null, "\t"));
  }),
  txn: growing((site) => {
    const then = batchKeys(site).map((key) => ({ op: "put", key, value: newValue(site) }));
    return { args: [site.file("txn.json", JSON.stringify({ then }))] };
  }),
};

const SERVICES: Samples<CommandCall> = {
  "service ls": growing(words()),
  "service get": growing(words("web")),
  "service get, as a table": growing(words("web", "--table")),
  "service checks": growing(words("web")),
  "service add": fixed((site) => ({
    args: ["web", "127.0.0.1:1", "--id=added", "--check=none"],
    undo: () => site.call("instance.delete", { query: { name: "web", id: "added" } }),
  })),
  "service add, a file": growing((site) => ({
    args: [site.file("services.json", JSON.stringify([batchService(site)]))],
    undo: () => removeBatchService(site),
  })),
  "service import": growing((site) => {
    const services = all(site, "batch").map((at) => ({ ...ownService(site, "batch"), ID: `i${at}` }));
    return { args: [site.file("consul.json", JSON.stringify({ services }))], undo: () => removeBatchService(site) };
  }),
  "service rm": fixed(async (site) => ({ args: ["web", `--instance=${await addToWeb(site)}`] })),
  "service drain": fixed(async (site) => {
    const id = await addToWeb(site);
    return { args: ["web", id, ...NO_WAIT], undo: () => site.call("instance.delete", { query: { name: "web", id } }) };
  }),
  "service balance": fixed(words("web")),
};

const COORDINATION: Samples<CommandCall> = {
  lock: fixed((site) => ({ args: [newName(site), "--", "echo", "done"] })),
  elect: fixed((site) => ({ args: [newName(site), "--", "echo", "done"] })),
  "lock ls": growing(words()),
  "lock release": fixed(async (site) => {
    const { name, lease } = await addLock(site, newName(site));
    return { args: [name], undo: () => endLease(site, lease) };
  }),
  "lease ls": growing(words()),
};

const ACCESS: Samples<CommandCall> = {
  "token create": fixed((site) => ({ args: [newName(site), "kv:read"] })),
  "token ls": growing(words()),
  "token self": fixed(words()),
  "token rm": fixed(async (site) => ({ args: [(await addToken(site, newName(site))).id] })),
  "role set": fixed((site) => ({ args: [newName(site), "kv:read"] })),
  "role add": fixed((site) => ({ args: [`role${any(site, "tokens")}`, `kv:read ${newName(site)}/`] })),
  "role ls": growing(words()),
  "role rm": fixed(async (site) => ({ args: [await addRole(site, newName(site))] })),
  "owner ls": growing(words()),
  "owner rm": fixed(async (site) => ({ args: [await addOwner(site), "--yes"] })),
  audit: fixed(words()),
};

const CLUSTER: Samples<CommandCall> = {
  status: fixed(words()),
  "node ls": growing(words()),
  "node drain": fixed((site) => {
    const name = anyMachine(site);
    return { args: [name, "--yes", ...NO_WAIT], undo: () => setMachineMode(site, name, "active") };
  }),
  "node resume": fixed(async (site) => {
    const name = anyMachine(site);
    await setMachineMode(site, name, "draining");
    return { args: [name, ...NO_WAIT] };
  }),
  "upgrade finish": fixed(words()),
  "snapshot save": growing((site) => ({ args: [join(site.directory, "backup"), "--force"] })),
  "snapshot inspect": growing(snapshotFile),
  "snapshot keys": growing(snapshotFile),
};

export const COMMAND_SAMPLES: Samples<CommandCall> = { ...KEYS, ...SERVICES, ...COORDINATION, ...ACCESS, ...CLUSTER };
