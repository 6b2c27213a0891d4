import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { InterfaceAddress } from "./host-network.ts";
import { partlyScanned, scanNetworks, scanTargets } from "./scan-targets.ts";

const on = (address: string, prefixLength: number, internal = false): InterfaceAddress => {
  return { address, prefixLength, internal };
};

function targetsOf(...interfaces: InterfaceAddress[]): string[] {
  return [...scanTargets(scanNetworks(interfaces), interfaces)];
}

/** An independent implementation, bit by bit, that does not share mistakes with the tested one. */
const bitsOf = (address: string): string =>
  address
    .split(".")
    .map((part) => Number(part).toString(2).padStart(8, "0"))
    .join("");
const isPrivate = (address: string): boolean =>
  /^00001010/.test(bitsOf(address)) ||
  /^101011000001/.test(bitsOf(address)) ||
  /^1100000010101000/.test(bitsOf(address));

const octet = fc.integer({ min: 0, max: 255 });
const anyAddress = fc.tuple(octet, octet, octet, octet).map((parts) => parts.join("."));
const privateAddress = fc.oneof(
  fc.tuple(octet, octet, octet).map((parts) => `10.${parts.join(".")}`),
  fc.tuple(fc.integer({ min: 16, max: 31 }), octet, octet).map((parts) => `172.${parts.join(".")}`),
  fc.tuple(octet, octet).map((parts) => `192.168.${parts.join(".")}`),
);
const borders = fc.constantFrom(
  ...["9.255.255.255", "11.0.0.0", "172.15.255.255", "172.32.0.0", "192.167.255.255", "192.169.0.0"],
  ...["127.0.0.1", "169.254.3.4", "100.64.0.1", "224.0.0.1", "255.255.255.255", "0.0.0.0"],
);
const interfaces = fc.array(
  fc.record({
    address: fc.oneof(privateAddress, anyAddress, borders, fc.constant("fd00::1")),
    prefixLength: fc.integer({ min: 0, max: 32 }),
    internal: fc.boolean(),
  }),
  { maxLength: 6 },
);

describe("scanTargets", () => {
  it("targets are private, distinct, and not own addresses", async () => {
    await fc.assert(
      fc.property(interfaces, (own) => {
        const targets = targetsOf(...own);
        expect(new Set(targets).size).toBe(targets.length);
        for (const target of targets) {
          expect(isPrivate(target)).toBe(true);
          expect(own.some(({ address }) => address === target)).toBe(false);
        }
      }),
    );
  });

  it("targets are in the /24 and the network of a non-loopback interface, without its first and last address", async () => {
    await fc.assert(
      fc.property(interfaces, (own) => {
        const open = own.filter(({ internal, address }) => !internal && isPrivate(address));
        for (const target of targetsOf(...own)) {
          const allowed = open.some(({ address, prefixLength }) => {
            const length = Math.max(24, prefixLength);
            const here = bitsOf(address);
            const there = bitsOf(target);
            const host = there.slice(length);
            const isEdge = length < 31 && (/^0+$/.test(host) || /^1+$/.test(host));
            return here.slice(0, length) === there.slice(0, length) && !isEdge;
          });
          expect([target, allowed]).toEqual([target, true]);
        }
      }),
    );
  });

  it("targets are all neighbors in a /24", () => {
    const targets = targetsOf(on("192.168.7.20", 24));
    expect(targets).toHaveLength(253);
    expect([targets[0], targets.at(-1)]).toEqual(["192.168.7.1", "192.168.7.254"]);
    expect(targets).not.toContain("192.168.7.20");
  });

  it("targets are limited to the /24 around the own address in a larger network", () => {
    expect(targetsOf(on("10.20.30.40", 8))).toEqual(targetsOf(on("10.20.30.40", 24)));
    expect(targetsOf(on("172.17.0.1", 16))).toHaveLength(253);
  });

  it("targets are limited to a network that is smaller than a /24", () => {
    expect(targetsOf(on("10.0.0.5", 29))).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4", "10.0.0.6"]);
    expect(targetsOf(on("10.0.0.5", 30))).toEqual(["10.0.0.6"]);
    expect(targetsOf(on("10.0.0.4", 31))).toEqual(["10.0.0.5"]);
    expect(targetsOf(on("10.0.0.4", 32))).toEqual([]);
  });

  it.each([
    ["loopback", on("127.0.0.1", 8, true)],
    ["a private address on loopback", on("10.0.0.1", 24, true)],
    ["a public address", on("203.0.113.7", 24)],
    ["a link-local address", on("169.254.3.4", 16)],
    ["a carrier-grade NAT address", on("100.64.0.7", 10)],
    ["an IPv6 address", on("fd00::1", 64)],
    ["an invalid prefix length", on("10.0.0.1", Number.NaN)],
  ])("there are no targets for %s", (_what, own) => {
    expect(targetsOf(own)).toEqual([]);
  });

  it("targets exclude the own addresses of all interfaces, also in overlapping networks", () => {
    const targets = targetsOf(on("10.0.0.1", 24), on("10.0.0.2", 30), on("10.0.0.200", 16));
    expect(targets).toHaveLength(254 - 3);
    expect(targets).not.toContain("10.0.0.200");
  });
});

it("a network that is larger than the scan is reported, unless the node is known in another network", () => {
  const lan = { address: "10.0.1.7", prefixLength: 24, internal: false };
  const containers = { address: "172.17.0.1", prefixLength: 16, internal: false };
  expect(partlyScanned([lan, containers], lan.address)).toEqual([]);
  expect(partlyScanned([lan, containers], "")).toEqual(["172.17.0.1/16"]);
  expect(partlyScanned([{ ...lan, prefixLength: 22 }, containers], lan.address)).toEqual(["10.0.1.7/22"]);
});
