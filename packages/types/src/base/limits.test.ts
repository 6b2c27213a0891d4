import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { ERRORS } from "./errors.ts";
import { LIMITS } from "./limits.ts";

/** Largest length of a record in an index item of the log. */
const RECORD_BYTES_MAX = 2 ** 23 - 1;
/** More than any header of a payload. */
const HEADER_BYTES = 1_024;

describe("the limits", () => {
  it("limits are positive integers and immutable", () => {
    expect(Object.isFrozen(LIMITS)).toBe(true);
    for (const [name, value] of Object.entries(LIMITS)) {
      expect(Number.isSafeInteger(value) && value > 0, name).toBe(true);
    }
  });

  it("a command fits into an entry: bodies and the largest pair are smaller", () => {
    expect(LIMITS.httpBodyBytesMax + HEADER_BYTES).toBeLessThan(LIMITS.entryPayloadBytesMax);
    expect(LIMITS.keyBytesMax + LIMITS.valueBytesMax).toBeLessThan(LIMITS.httpBodyBytesMax);
  });

  it("an entry fits into a log record, a frame, and the limit of uncommitted bytes", () => {
    expect(LIMITS.entryPayloadBytesMax + HEADER_BYTES).toBeLessThanOrEqual(RECORD_BYTES_MAX);
    expect(LIMITS.entryPayloadBytesMax + HEADER_BYTES).toBeLessThan(LIMITS.frameBytesMax);
    expect(LIMITS.entryPayloadBytesMax).toBeLessThan(LIMITS.uncommittedBytesMax);
  });

  it("a full append, a snapshot chunk, and several frames fit where they are sent", () => {
    // A full append and one entry above its limit.
    expect(LIMITS.appendBytesMax + LIMITS.entryPayloadBytesMax).toBeLessThan(LIMITS.frameBytesMax);
    expect(LIMITS.snapshotChunkBytes).toBeLessThan(LIMITS.frameBytesMax);
    expect(LIMITS.frameBytesMax * 2).toBeLessThanOrEqual(LIMITS.sendQueueBytesMax);
  });

  it("a service that can be registered can be stored, and a stored one fits into an entry", () => {
    expect(LIMITS.httpBodyBytesMax).toBeLessThan(LIMITS.serviceBytesMax);
    expect(LIMITS.serviceBytesMax).toBeLessThanOrEqual(LIMITS.entryPayloadBytesMax);
  });

  it("a page is not larger than a listing, and a write of services allows at least one full service", () => {
    expect(LIMITS.pageKeysMax).toBeLessThanOrEqual(LIMITS.keysListedMax);
    expect(LIMITS.serviceInstancesMax).toBeLessThanOrEqual(LIMITS.instancesPerWriteMax);
    expect(LIMITS.checkIntervalMsMin).toBeLessThan(LIMITS.checkIntervalMsMax);
  });

  it("request ids outlast any request, and all members can connect to a peer port", () => {
    expect(LIMITS.requestIdRetentionMs).toBeGreaterThan(60_000);
    expect(LIMITS.membersMax * 2).toBeLessThan(LIMITS.peerConnectionsMax);
  });

  it("all members can connect from one address without filling the port, and so can pending handshakes", () => {
    expect(LIMITS.membersMax * 2).toBeLessThan(LIMITS.peerConnectionsPerAddressMax);
    expect(LIMITS.peerConnectionsPerAddressMax * 2).toBeLessThanOrEqual(LIMITS.peerConnectionsMax);
    expect(LIMITS.membersMax * 2).toBeLessThanOrEqual(LIMITS.peerHandshakesMax);
    expect(LIMITS.peerHandshakesMax * 2).toBeLessThanOrEqual(LIMITS.peerConnectionsPerAddressMax);
  });
});

describe("docs/reference/limits.md", () => {
  const reference = (name: string) =>
    readFileSync(new URL(`../../../../docs/reference/${name}`, import.meta.url), "utf8");
  const page = reference("limits.md");

  it("names only errors, metrics, and configuration keys that exist", () => {
    const named = (pattern: RegExp): string[] => [...page.matchAll(pattern)].map(([, name]) => name!);
    const unlisted = (pattern: RegExp, list: string): string[] =>
      named(pattern).filter((name) => !new RegExp(`^\\| \`${name}[\`{]`, "m").test(reference(list)));
    expect(named(/`(DISTER_ERR_\w+)`/g).filter((code) => !Object.hasOwn(ERRORS, code))).toEqual([]);
    // These two pages are generated from the code.
    expect(unlisted(/`(dister_\w+)`/g, "metrics.md")).toEqual([]);
    expect(unlisted(/`([A-Z][a-z]+\.\w+)`/g, "configuration.md")).toEqual([]);
  });
});
