import { crc32 } from "node:zlib";
import { sampleOf } from "@dister/testing/internal";
import {
  type Command,
  ENTRY_KIND,
  LIMITS,
  type LogEntry,
  type Membership,
  type ServiceSpec,
  type Status,
} from "@dister/types";
import { type InstanceConfig, membershipOf, type StatusChange } from "@dister/types/internal";
import { test } from "vitest";
import type { Store } from "../src/index.ts";
import { commandEntry, membershipEntry, open, TIME_MS } from "./harness.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

/**
 * Runs a test with an empty store in a file and again in memory.
 * @param run - `another` opens another store of the same kind.
 */
export function check(
  name: string,
  run: (store: Store, make: EntryMaker, another: () => Promise<Store>) => Promise<void>,
): void {
  // A store in a file starts a thread, so the sample has a file for only one test in five.
  const places = [...new Set(sampleOf(["in a file", ...Array<string>(4).fill("in memory")], 1, crc32(name)))];
  test.for(places)(`${name} (%s)`, async (where) => {
    const directory = temporaryDirectory();
    let count = 0;
    const another = () => open(where === "in memory" ? ":memory:" : directory.file(`${count++}.db`));
    await run(await another(), new EntryMaker(), another);
  });
}

/** Creates consecutive entries for one state machine, with request ids `r1`, `r2`, … by default. */
export class EntryMaker {
  #index = 0;
  term = 1;
  timeMs = TIME_MS;

  /** Index of the last entry. */
  get index(): number {
    return this.#index;
  }

  command(command: Command, requestId = `r${this.#index + 1}`): LogEntry {
    return this.#next(commandEntry(0, command, { requestId, timeMs: this.timeMs }));
  }

  /** Sets pairs in one command. */
  set(...pairs: (readonly [string, string])[]): LogEntry {
    return this.command({ type: "kvSet", pairs });
  }

  empty(): LogEntry {
    return this.#next({ kind: ENTRY_KIND.empty, payload: new Uint8Array() });
  }

  membership(membership: Membership): LogEntry {
    return this.#next(membershipEntry(0, membership));
  }

  /** A command entry with an invalid payload. */
  unreadable(): LogEntry {
    return this.#next({ kind: ENTRY_KIND.command, payload: Uint8Array.of(0xff, 0xff, 0xff) });
  }

  #next({ kind, payload }: Pick<LogEntry, "kind" | "payload">): LogEntry {
    this.#index++;
    return { index: this.#index, term: this.term, r: (this.#index * 37) % 10_000, kind, payload };
  }
}

/** The result of the only check of an instance; null discards it. */
export function result(status: Status | null): Pick<StatusChange, "check" | "status"> {
  return { check: "1", status: status === null ? "unknown" : status === 1 ? "passing" : "critical" };
}

/** A membership with this number of voters. */
export function someMembership(voters: number): Membership {
  const members = Array.from({ length: voters }, (_, at) => ({
    id: `${at + 1}`.padStart(16, "0"),
    name: `node ${at + 1}`,
    role: 0 as const,
    voter: true,
    address: { host: "127.0.0.1", ports: { raft: 1000 + at, repl: 2000 + at, api: 3000 + at } },
  }));
  return membershipOf(members);
}

/** A service whose instances have their ports as ids. */
export function someService(name: string, ports: readonly number[]): ServiceSpec {
  return { name, instances: ports.map((port) => someNode(port)) };
}

export function someNode(port: number): InstanceConfig {
  return {
    id: String(port),
    host: "127.0.0.1",
    port,
    weight: 100,
    checks: [{ type: "tcp" }],
  };
}

/** Entries of every kind, with a value larger than a chunk. */
export function filling(make: EntryMaker): LogEntry[] {
  const large = "ü".repeat(LIMITS.snapshotChunkBytes);
  return [
    make.membership(someMembership(3)),
    make.set(["__proto__", "p"], ["constructor", "c"], ["\u{1F600}", "after U+FFFF"], ["\uFFFF", "before"]),
    make.set(["large", large], ["a", "1"]),
    make.command({ type: "kvDelete", keys: ["a"] }),
    make.command({ type: "serviceSet", services: [someService("web", [1, 2]), someService("db", [3])] }),
    make.command({
      type: "serviceStatus",
      changes: [{ service: "web", id: "2", definedIndex: make.index, ...result(1) }],
    }),
    make.empty(),
  ];
}
