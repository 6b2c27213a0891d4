import { MemoryFileSystem, MemoryLogStore, SeededRng } from "@dister/testing";
import { type FileSystem, isDisterError, ROLE } from "@dister/types";
import { DEFAULT_PORTS, isHexId, membershipOf, NO_MEMBERSHIP } from "@dister/types/internal";
import { describe, expect, it } from "vitest";
import { type BootstrapProposal, IdentityFile } from "./identity-file.ts";

const DIRECTORY = "/dister.db";
const PATH = `${DIRECTORY}/identity.json`;
const CLUSTER = "1111111111111111";

function open(fileSystem: FileSystem, seed = 1, group = "g"): IdentityFile {
  return IdentityFile.open({ fileSystem, rng: new SeededRng(seed), directory: DIRECTORY, group });
}

function proposal(clusterId: string, ...ids: string[]): BootstrapProposal {
  const address = { host: "127.0.0.1", ports: DEFAULT_PORTS };
  const members = ids.map((id) => ({ id, name: id, role: ROLE.server, voter: true, address }));
  return { clusterId, membership: membershipOf(members) };
}

async function codeOf(run: () => unknown): Promise<string> {
  try {
    await run();
  } catch (error) {
    return isDisterError(error) ? error.code : String(error);
  }
  return "no error";
}

describe("IdentityFile", () => {
  it("the identity is created once and stays the same", () => {
    const fileSystem = new MemoryFileSystem();
    const made = open(fileSystem, 1).current;
    expect(isHexId(made.nodeId)).toBe(true);
    expect(made).toMatchObject({ group: "g", clusterId: "", accepted: null, logMade: false });
    fileSystem.crash();
    expect(open(fileSystem, 2).current).toEqual(made);
  });

  it("an identity of another group is refused, and the error names both groups", async () => {
    const fileSystem = new MemoryFileSystem();
    open(fileSystem);
    expect(() => open(fileSystem, 1, "other")).toThrow(
      "unusable data directory: it belongs to the group g, the configured group is other",
    );
    expect(await codeOf(() => open(fileSystem, 1, "other"))).toBe("DISTER_ERR_IDENTITY");
  });

  it("a node accepts only one bootstrap proposal, even after a power loss", async () => {
    const fileSystem = new MemoryFileSystem();
    const identity = open(fileSystem);
    const accepted = proposal(CLUSTER, identity.current.nodeId);
    await identity.accept(accepted);
    expect(await codeOf(() => identity.accept(accepted))).toBe("DISTER_ERR_BOOTSTRAP");
    fileSystem.crash();
    const again = open(fileSystem);
    expect(again.current.accepted).toEqual(accepted);
    expect(await codeOf(() => again.accept(proposal("2222222222222222", identity.current.nodeId)))).toBe(
      "DISTER_ERR_BOOTSTRAP",
    );
    expect(again.current.accepted).toEqual(accepted);
  });

  it("of two concurrent proposals only the first is accepted, and it is visible when it is durable", async () => {
    const identity = open(new MemoryFileSystem());
    const codes = [CLUSTER, "2222222222222222"].map((id) =>
      codeOf(() => identity.accept(proposal(id, identity.current.nodeId))),
    );
    expect(identity.current.accepted).toBeNull();
    expect((await Promise.all(codes))[1]).toBe("DISTER_ERR_BOOTSTRAP");
    expect(identity.current.accepted?.clusterId).toBe(CLUSTER);
  });

  it("a node in a cluster accepts no bootstrap proposal", async () => {
    const identity = open(new MemoryFileSystem());
    await identity.setCluster(CLUSTER);
    expect(await codeOf(() => identity.accept(proposal(CLUSTER, identity.current.nodeId)))).toBe(
      "DISTER_ERR_BOOTSTRAP",
    );
  });

  it("a node cannot change its cluster, and setting the same one again writes nothing", async () => {
    const fileSystem = new MemoryFileSystem();
    const identity = open(fileSystem);
    await identity.setCluster(CLUSTER);
    const { operations } = fileSystem;
    await identity.setCluster(CLUSTER);
    expect(fileSystem.operations).toBe(operations);
    expect(await codeOf(() => identity.setCluster("2222222222222222"))).toBe("DISTER_ERR_IDENTITY");
    expect(open(fileSystem).current.clusterId).toBe(CLUSTER);
  });

  it("only an initial member has the bootstrap membership", async () => {
    const initialMember = open(new MemoryFileSystem());
    expect(initialMember.bootstrapMembership).toEqual(NO_MEMBERSHIP);
    const accepted = proposal(CLUSTER, initialMember.current.nodeId);
    await initialMember.accept(accepted);
    expect(initialMember.bootstrapMembership).toEqual(NO_MEMBERSHIP);
    await initialMember.setCluster(CLUSTER);
    expect(initialMember.bootstrapMembership).toEqual(accepted.membership);

    const elsewhere = open(new MemoryFileSystem());
    await elsewhere.accept(accepted);
    await elsewhere.setCluster("2222222222222222");
    expect(elsewhere.bootstrapMembership).toEqual(NO_MEMBERSHIP);
  });

  it("the mark of a created log survives a power loss", async () => {
    const fileSystem = new MemoryFileSystem();
    await open(fileSystem).openLog(async () => new MemoryLogStore());
    fileSystem.crash();
    expect(open(fileSystem).current.logMade).toBe(true);
  });
});

describe("power loss while the identity is written", () => {
  /** Runs the change with a power loss after each number of operations, both with and without the unsynced data. */
  async function everyCrash(
    change: (identity: IdentityFile) => Promise<void>,
    check: (fileSystem: MemoryFileSystem, finished: boolean) => void,
  ): Promise<number> {
    let points = 0;
    for (const kept of [true, false]) {
      for (let operations = 0; ; operations++) {
        const fileSystem = new MemoryFileSystem();
        const identity = open(fileSystem);
        fileSystem.haltAfter(operations);
        let finished = false;
        try {
          await change(identity);
          finished = true;
        } catch {
          // Only the data on the disk matters.
        }
        fileSystem.crash({ keepSector: () => kept, keepName: () => kept });
        check(fileSystem, finished);
        points++;
        if (finished) break;
      }
    }
    return points;
  }

  it("a power loss during an acceptance leaves the old or the new identity, and a completed one persists", async () => {
    const accepted = proposal(CLUSTER, "000000000000000A");
    const points = await everyCrash(
      (identity) => identity.accept(accepted),
      (fileSystem, finished) => {
        const { nodeId, accepted: found } = open(fileSystem, 99).current;
        expect(nodeId).toBe(open(new MemoryFileSystem()).current.nodeId);
        expect(finished ? [CLUSTER] : [null, CLUSTER]).toContain(found === null ? null : found.clusterId);
      },
    );
    expect(points).toBeGreaterThan(8);
  });

  it("a power loss during the first start leaves a usable directory", () => {
    let points = 0;
    for (const kept of [true, false]) {
      for (let operations = 1; ; operations++, points++) {
        const fileSystem = new MemoryFileSystem();
        fileSystem.haltAfter(operations);
        let made: string | undefined;
        try {
          made = open(fileSystem, 1).current.nodeId;
        } catch {
          // No other node has received the id yet.
        }
        fileSystem.crash({ keepSector: () => kept, keepName: () => kept });
        const found = open(fileSystem, 2).current.nodeId;
        if (made !== undefined) {
          expect(found).toBe(made);
          break;
        }
      }
    }
    expect(points).toBeGreaterThan(8);
  });

  it("a change fails on a full disk and can be repeated", async () => {
    const fileSystem = new MemoryFileSystem();
    const identity = open(fileSystem);
    fileSystem.inject({ operation: "write", nth: 1, error: "ENOSPC", bytesWritten: 20 });
    expect(await codeOf(() => identity.setCluster(CLUSTER))).toBe("DISTER_ERR_DISK_FULL");
    expect(identity.current.clusterId).toBe("");
    await identity.setCluster(CLUSTER);
    expect(open(fileSystem).current.clusterId).toBe(CLUSTER);
  });
});

describe("a damaged identity file", () => {
  async function damaged(change: (bytes: Uint8Array) => Uint8Array): Promise<MemoryFileSystem> {
    const fileSystem = new MemoryFileSystem();
    const identity = open(fileSystem);
    await identity.accept(proposal(CLUSTER, identity.current.nodeId));
    const changed = change(fileSystem.contents(PATH));
    fileSystem.remove(PATH);
    const file = fileSystem.open(PATH, "create");
    file.writeAt([changed], 0);
    file.close();
    return fileSystem;
  }
  const text = (change: (text: string) => string) => (bytes: Uint8Array) =>
    new TextEncoder().encode(change(new TextDecoder().decode(bytes)));

  it.each([
    ["empty", () => new Uint8Array()],
    ["cut", (bytes: Uint8Array) => bytes.subarray(0, bytes.length >> 1)],
    ["zeroed", (bytes: Uint8Array) => new Uint8Array(bytes.length)],
    ["not UTF-8", (bytes: Uint8Array) => bytes.with(20, 0xff)],
    ["null", text(() => "null")],
    ["without a format", text((json) => json.replace('"format": 3,', ""))],
    ["without a node id", text((json) => json.replace('"nodeId"', '"nodeIt"'))],
    [
      "with a lower-case cluster id",
      text((json) => json.replace('"clusterId": ""', '"clusterId": "abcdefabcdefabcd"')),
    ],
    ["without its accepted proposal", text((json) => json.replace('"accepted"', '"acceptet"'))],
  ])("an identity file that is %s is refused with its path", async (_name, change) => {
    const fileSystem = await damaged(change);
    expect(() => open(fileSystem)).toThrow(/^unusable data directory: \/dister\.db\/identity\.json: ./);
    expect(await codeOf(() => open(fileSystem))).toBe("DISTER_ERR_IDENTITY");
  });

  it("a single flipped bit never results in another identity", async () => {
    const good = new MemoryFileSystem();
    const identity = open(good);
    await identity.accept(proposal(CLUSTER, identity.current.nodeId));
    const size = good.contents(PATH).length;
    for (let at = 0; at < size; at++) {
      const bit = 1 << (at % 8);
      const fileSystem = await damaged((bytes) => bytes.with(at, bytes[at]! ^ bit));
      try {
        expect(open(fileSystem).current).toEqual(identity.current);
      } catch (error) {
        const isFormat = at === Buffer.from(good.contents(PATH)).indexOf("2,");
        const isNewer = isFormat && isDisterError(error, "DISTER_ERR_NEWER");
        expect(isNewer || isDisterError(error, "DISTER_ERR_IDENTITY"), String(error)).toBe(true);
      }
    }
  });
});
