import { describe, expect, test } from "vitest";
import { Admission, sourceOf } from "./admission.ts";

const LIMITS = { connectionsMax: 10, perAddressMax: 6, pendingMax: 4 };
const one = (name: string): { name: string } => ({ name });

function admitted(admission: Admission<{ name: string }>, name: string, address: string): string | undefined {
  const result = admission.admit(one(name), address);
  if (!result.admitted) throw new Error(result.reason);
  return result.evicted?.name;
}

describe("X2: admission", () => {
  test("at the limit of pending handshakes, the source with the most of them loses its oldest", () => {
    const admission = new Admission<{ name: string }>(LIMITS);
    expect(["a", "b", "c"].map((name) => admitted(admission, name, "192.0.2.1"))).toEqual([
      undefined,
      undefined,
      undefined,
    ]);
    expect(admitted(admission, "other", "192.0.2.2")).toBeUndefined();
    expect(admitted(admission, "d", "192.0.2.1")).toBe("a");
    expect(admitted(admission, "third", "192.0.2.3")).toBe("b");
    expect(admission.count).toBe(4);
  });

  test("a flood from one address evicts no connection of another address and none with a complete handshake", () => {
    const admission = new Admission<{ name: string }>(LIMITS);
    const node = one("node");
    const slow = one("slow");
    admission.admit(node, "192.0.2.1");
    admission.complete(node);
    admission.admit(slow, "192.0.2.2");
    const evicted = Array.from({ length: 1_000 }, (_, at) => admitted(admission, `flood ${at}`, "192.0.2.1"));
    expect(evicted.filter((name) => name !== undefined && !name.startsWith("flood"))).toEqual([]);
    expect(admission.count).toBe(1 + LIMITS.pendingMax);
    expect(admitted(admission, "a node", "192.0.2.9")).toMatch(/^flood/);
  });

  test("one address is limited to its share, even with complete handshakes", () => {
    const admission = new Admission<{ name: string }>(LIMITS);
    for (let at = 0; at < LIMITS.perAddressMax; at++) {
      const connection = one(`${at}`);
      admission.admit(connection, "192.0.2.1");
      admission.complete(connection);
    }
    expect(admission.admit(one("more"), "192.0.2.1")).toEqual({
      admitted: false,
      reason: "6 connections from one address",
    });
    expect(admission.admit(one("more"), "192.0.2.2").admitted).toBe(true);
  });

  test("a full port refuses connections until one closes", () => {
    const admission = new Admission<{ name: string }>(LIMITS);
    const held = Array.from({ length: LIMITS.connectionsMax }, (_, at) => one(`${at}`));
    for (const [at, connection] of held.entries()) {
      admission.admit(connection, `192.0.2.${at}`);
      admission.complete(connection);
    }
    const refused = { admitted: false, reason: "10 connections in total" };
    expect(admission.admit(one("more"), "192.0.2.99")).toEqual(refused);
    admission.remove(held[3]!);
    admission.remove(held[3]!);
    expect(admission.admit(one("more"), "192.0.2.99")).toMatchObject({ admitted: true });
    expect(admission.count).toBe(LIMITS.connectionsMax);
  });

  test("a removed connection leaves no state", () => {
    const admission = new Admission<{ name: string }>(LIMITS);
    for (let round = 0; round < 100; round++) {
      const connection = one(`${round}`);
      expect(admission.admit(connection, "192.0.2.1")).toEqual({ admitted: true, evicted: undefined });
      if (round % 2 === 0) admission.complete(connection);
      admission.remove(connection);
    }
    expect(admission.count).toBe(0);
  });
});

test("X2: an IPv4 address is one source in both its forms, and so is an IPv6 /64 network", () => {
  expect(sourceOf("::ffff:192.0.2.1")).toBe("192.0.2.1");
  expect(sourceOf("2001:db8:1:2:3:4:5:6")).toBe("2001:db8:1:2::/64");
  expect(sourceOf("2001:db8:1:2::9")).toBe(sourceOf("2001:0db8:1:2:ffff::1"));
  expect(sourceOf("2001:db8:1:3::9")).not.toBe(sourceOf("2001:db8:1:2::9"));
  expect(sourceOf("fe80::1%eth0")).toBe("fe80:0:0:0::/64");
  expect(sourceOf("::1")).toBe("0:0:0:0::/64");
});
