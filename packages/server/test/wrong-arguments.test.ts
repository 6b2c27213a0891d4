// Calls everything that the package exports with wrong values, as a caller in JavaScript can.
import { TurnScheduler } from "@dister/model/scheduling";
import { openStore } from "@dister/store";
import { MemoryFileSystem, MemoryLogStore, MemoryNetwork, SeededRng } from "@dister/testing";
import { type EdgeCall, faultsOfEdge, publicFunctions, until } from "@dister/testing/internal";
import { type Command, NO_LOGGER as logger, ROLE } from "@dister/types";
import { DEFAULT_PORTS, membershipOf } from "@dister/types/internal";
import { systemClock as clock, systemRng as rng } from "@dister/types/system";
import { afterAll, beforeAll, expect, test } from "vitest";
import * as entry from "../src/index.ts";
import * as internal from "../src/internal.ts";

const server = { ...entry, AdapterServer: internal.AdapterServer };

const { AdapterServer, ClientNode, IdentityFile, MemberNode, Self } = server;
const ID = "00000000000000A1";
const nothing = (): void => {};
const ADDRESS = { host: "127.0.0.1", ports: DEFAULT_PORTS };
const PROPOSAL = {
  clusterId: ID,
  membership: membershipOf([{ id: ID, name: "a", role: 0, voter: true, address: ADDRESS }]),
};
const API = {
  host: "127.0.0.1",
  port: 0,
  hosts: ["api.test"],
  origins: ["http://console.test"],
  insecure: false,
  idleMs: 9_000,
};
const SHARED_OPTIONS = {
  peers: [{ host: "127.0.0.1", raftPort: 1 }],
  scan: false,
  api: API,
  agent: { token: "t", leaseMs: 9_000 },
  checks: { targets: ["127.0.0.0/8"], openMax: 9, jitter: 0 },
};
const SET: Command = { type: "kvSet", pairs: [["color", "blue"]] };

const disk = { fileSystem: new MemoryFileSystem(), directory: "/data", group: "g" };
const log = new MemoryLogStore();
const state = await openStore({ path: ":memory:", logger });
const fatal: unknown[] = [];
let member: entry.MemberNode;

const newIdentity = (): entry.IdentityFile => IdentityFile.open({ ...disk, fileSystem: new MemoryFileSystem() });

/** Only the components that have no default, on a network of their own. */
function partsOf(identity: entry.IdentityFile, role: 0 | 1) {
  const self = new Self({ identity, role, ip: "127.0.0.1" });
  const peer = new MemoryNetwork({ clock, rng: new SeededRng(1) }).join(() => self.info());
  return { identity, self, transport: peer, rpc: peer };
}

const optionalParts = () => ({
  clock,
  rng,
  logger,
  scheduler: new TurnScheduler(clock),
  network: { lookup: async () => [], interfaces: () => [] },
});
const newMember = () =>
  new MemberNode({ ...partsOf(newIdentity(), ROLE.server), log, store: state, minNode: 1, onFatal: nothing });

async function startMember(): Promise<void> {
  const options = { minNode: 1, api: { port: 0 }, onFatal: (error: unknown) => fatal.push(error) };
  member = new MemberNode({ ...partsOf(IdentityFile.open(disk), ROLE.server), log, store: state, ...options });
  await member.start();
  await until(() => member.notReady === undefined, "the node is ready");
}

beforeAll(startMember);
afterAll(async () => {
  await member.stop();
  await state.close();
});

/** Changes a new identity file, and reads it again. */
function changeOfIdentity(
  value: unknown,
  change: (identity: entry.IdentityFile, value: never) => Promise<void>,
): EdgeCall {
  return {
    args: [value],
    call: async (given) => {
      const place = { ...disk, fileSystem: new MemoryFileSystem() };
      const identity = IdentityFile.open(place);
      await change(identity, given).finally(() => expect(IdentityFile.open(place).current).toEqual(identity.current));
    },
  };
}

const observed = () => [new Self({ identity: newIdentity() }).info(), { host: "127.0.0.1", named: false }];
const NO_ARGUMENTS = undefined;
const PRIVATE = undefined;

const TABLE: Record<string, (() => EdgeCall) | undefined> = {
  parsePeerAddress: () => ({ args: ["a.invalid:1", "field"], call: server.parsePeerAddress }),
  "new IdentityFile": PRIVATE,
  "IdentityFile.open": () => ({ args: [{ ...disk, rng }], call: (parts) => IdentityFile.open(parts) }),
  "IdentityFile.read": () => ({
    args: [disk.fileSystem, disk.directory],
    call: (fileSystem, directory) => IdentityFile.read(fileSystem, directory),
  }),
  "IdentityFile.make": () => {
    const fileSystem = new MemoryFileSystem();
    fileSystem.makeDirectory("/made");
    const identity = { nodeId: ID, group: "g", clusterId: ID, accepted: PROPOSAL, logMade: true };
    return {
      args: [{ fileSystem, directory: "/made", identity }],
      call: (parts) => IdentityFile.make(parts),
      alsoRight: /accepted = null/,
    };
  },
  "IdentityFile#accept": () => changeOfIdentity(PROPOSAL, (identity, proposal) => identity.accept(proposal)),
  "IdentityFile#setCluster": () => changeOfIdentity(ID, (identity, id) => identity.setCluster(id)),
  "IdentityFile#setAgentKey": () => changeOfIdentity("key", (identity, key) => identity.setAgentKey(key)),
  "IdentityFile#setOwnIp": () => ({
    ...changeOfIdentity("10.0.0.1", (identity, ip) => identity.setOwnIp(ip)),
    alsoRight: /= undefined/,
  }),
  "IdentityFile#forgetOrigin": NO_ARGUMENTS,
  "IdentityFile#setAddress": () => changeOfIdentity("a:1", (identity, address) => identity.setAddress(address)),
  "IdentityFile#setAgentName": () => changeOfIdentity("name", (identity, name) => identity.setAgentName(name)),
  "IdentityFile#setFollowed": () =>
    changeOfIdentity({ cluster: "00000000000000C1", addresses: [{ host: "a", raftPort: 1 }] }, (identity, followed) =>
      identity.setFollowed(followed),
    ),
  "IdentityFile#openLog": () => ({
    args: [async () => new MemoryLogStore()],
    call: (open) => newIdentity().openLog(open),
  }),
  "new Self": () => ({
    args: [
      { identity: newIdentity(), name: "a", ip: "", role: 0, version: "1", ports: DEFAULT_PORTS, stateVersion: 1, rng },
    ],
    call: (parts) => new Self(parts).info(),
  }),
  "Self#attach": () => ({ args: [log, state], call: (...args) => member.components.self.attach(args[0]!, args[1]!) }),
  "Self#setPorts": () => ({
    args: [DEFAULT_PORTS],
    call: (ports) => new Self({ identity: newIdentity() }).setPorts(ports),
  }),
  "Self#setRaftRole": () => ({
    args: [() => 0],
    call: (role) => new Self({ identity: newIdentity() }).setRaftRole(role),
  }),
  "Self#info": NO_ARGUMENTS,
  "new MemberNode": () => ({
    args: [
      {
        ...partsOf(newIdentity(), ROLE.server),
        ...optionalParts(),
        log,
        store: state,
        ...SHARED_OPTIONS,
        minNode: 1,
        raft: { heartbeatMs: 50 },
        cleanup: { deadAfterMs: 0, minVoters: 3 },
        gateway: { holdMs: 9 },
        secrets: { Secret: ["one"], ClientSecret: [] },
        onFatal: nothing,
      },
    ],
    call: (options) => new MemberNode(options),
  }),
  "MemberNode#write": () => ({ args: [SET], call: (command) => member.write(command) }),
  "MemberNode#observe": () => ({ args: observed(), call: (info, address) => member.observe(info, address) }),
  "MemberNode#stop": () => ({ args: [0], call: (handOverMs) => newMember().stop(handOverMs) }),
  "MemberNode#start": NO_ARGUMENTS,
  "MemberNode#backup": NO_ARGUMENTS,
  "new ClientNode": () => ({
    args: [
      {
        ...partsOf(newIdentity(), ROLE.client),
        ...optionalParts(),
        ...SHARED_OPTIONS,
        cacheBytes: 9,
        holdMs: 9,
        isUnencrypted: false,
      },
    ],
    call: (options) => new ClientNode(options),
  }),
  "ClientNode#observe": () => {
    const client = new ClientNode(partsOf(newIdentity(), ROLE.client));
    return { args: observed(), call: (info, address) => client.observe(info, address) };
  },
  "ClientNode#start": NO_ARGUMENTS,
  "ClientNode#stop": NO_ARGUMENTS,
  "new AdapterServer": () => {
    const adapter = { handle: nothing, errorReply: nothing, stop: nothing };
    const parts = {
      adapter,
      metrics: member.metrics,
      accounts: member.accounts,
      clock,
      scheduler: new TurnScheduler(clock),
      refused: nothing,
    };
    return {
      args: [parts, { host: "127.0.0.1", port: 0, hosts: ["api.test"] }],
      call: (given, options) => new AdapterServer(given, options),
    };
  },
  "AdapterServer#listen": NO_ARGUMENTS,
  "AdapterServer#close": NO_ARGUMENTS,
};

test("the table has a row for every public function", () => {
  expect(Object.keys(TABLE).sort()).toEqual(publicFunctions(server));
});

test.each(Object.keys(TABLE).filter((name) => TABLE[name]))(
  "%s works or refuses a wrong value, and the node still works, also after a restart",
  async (name) => {
    expect(await faultsOfEdge(TABLE[name]!())).toEqual([]);
    const { logId } = await member.write(SET);
    await member.stop();
    await startMember();
    expect((await member.write(SET)).logId).toBeGreaterThan(logId);
    expect(fatal).toEqual([]);
  },
);

test("a node that has stopped refuses to start", async () => {
  const node = newMember();
  await node.stop();
  await expect(node.start()).rejects.toMatchObject({ code: "DISTER_ERR_STOPPED" });
});
