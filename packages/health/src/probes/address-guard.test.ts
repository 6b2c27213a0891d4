import { expect, test } from "vitest";
import { allowAddress, allowChecks, allowTargets } from "./address-guard.ts";

test.each([
  ["the metadata address of most clouds", "169.254.169.254"],
  ["the first and the last link-local IPv4", "169.254.0.0"],
  ["the first and the last link-local IPv4", "169.254.255.255"],
  ["the same, mapped into IPv6", "::ffff:169.254.169.254"],
  ["the same, mapped into IPv6, as hexadecimal", "::ffff:a9fe:a9fe"],
  ["the same in full notation", "0:0:0:0:0:FFFF:A9FE:A9FE"],
  ["the same, translated into IPv6", "::ffff:0:169.254.169.254"],
  ["the same over NAT64", "64:ff9b::a9fe:a9fe"],
  ["the same over 6to4", "2002:a9fe:a9fe::1"],
  ["the same without the ffff", "::169.254.169.254"],
  ["the same over a private NAT64 prefix", "64:ff9b:1::a9fe:a9fe"],
  ["the metadata address of one cloud over 6to4", "2002:6464:64c8::1"],
  ["the metadata address of one cloud, mapped into IPv6", "::ffff:100.100.100.200"],
  ["the metadata address of another cloud", "168.63.129.16"],
  ["the metadata address of a third cloud", "192.0.0.192"],
  ["link-local IPv6", "fe80::1"],
  ["the last link-local IPv6", "febf:ffff:ffff:ffff:ffff:ffff:ffff:ffff"],
  ["link-local IPv6 with a zone", "fe80::1%eth0"],
  ["a metadata address in IPv6", "fd00:ec2::254"],
  ["container credentials in IPv6", "fd00:ec2::23"],
  ["another metadata address in IPv6", "fd20:ce::254"],
  ["a metadata address outside the link-local range", "100.100.100.200"],
  ["a name", "localhost"],
  ["an empty string", ""],
])("the default filter refuses %s: %s", (_what, address) => {
  expect(allowAddress(address)).toBe(false);
});

test.each([
  "127.0.0.1",
  "::1",
  "10.0.0.1",
  "192.168.1.1",
  "0.0.0.0",
  "100.100.100.201",
  "168.63.129.15",
  "2002:a9fd:a9fe::1",
  "169.253.255.255",
  "169.255.0.0",
  "::ffff:10.0.0.1",
  "fec0::1",
  "fd00::1",
  "2001:db8::1",
])("the default filter allows %s", (address) => {
  expect(allowAddress(address)).toBe(true);
});

const allow = allowTargets(["10.1.0.0/16", "192.0.2.7", "fd00:1::/32", "2001:db8::5", "DB.example"]);

test.each([
  ["10.1.255.255", "10.1.255.255"],
  ["::ffff:10.1.0.1", "::ffff:10.1.0.1"],
  ["192.0.2.7", "web.example"],
  ["fd00:1:ffff::1", "web.example"],
  ["2001:db8::5", "2001:db8::5"],
  ["203.0.113.9", "db.example"],
])("allowTargets allows addresses of its targets and of their names: %s for %s", (address, host) => {
  expect(allow(address, host)).toBe(true);
});

test.each([
  ["10.2.0.0", "10.2.0.0"],
  ["127.0.0.1", "localhost"],
  ["192.0.2.8", "web.example"],
  ["fd00:2::1", "web.example"],
  ["2001:db8::6", "2001:db8::6"],
  ["203.0.113.9", "other.db.example"],
  ["169.254.169.254", "db.example"],
])("allowTargets refuses other addresses, and metadata addresses always: %s for %s", (address, host) => {
  expect(allow(address, host)).toBe(false);
});

test("allowTargets refuses link-local addresses even in a listed network", () => {
  expect(allowTargets(["0.0.0.0/0"])("169.254.169.254", "169.254.169.254")).toBe(false);
  expect(allowTargets(["0.0.0.0/0"])("127.0.0.1", "127.0.0.1")).toBe(true);
});

test("a name leads a check to this machine only if it is localhost, is listed, or is a name of this machine", () => {
  const allow = allowChecks([]);
  for (const address of ["127.0.0.1", "127.0.1.1", "0.0.0.0", "::1", "::ffff:127.0.0.1"]) {
    expect(allowChecks([], ["own.invalid"])(address, "OWN.invalid")).toBe(true);
    expect(allowChecks([], ["own.invalid"])(address, "web.invalid")).toBe(false);
    expect(allowChecks(["192.0.2.0/24"], ["own.invalid"])(address, "own.invalid")).toBe(false);
    expect([address, allow(address, "web.invalid"), allow(address, "localhost")]).toEqual([address, false, true]);
  }
  expect(allow("192.0.2.1", "web.invalid")).toBe(true);
  expect(allowChecks(["WEB.invalid"])("127.0.0.1", "web.invalid")).toBe(true);
  expect(allowChecks(["127.0.0.0/8"])("127.0.0.1", "web.invalid")).toBe(false);
});
