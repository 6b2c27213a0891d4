import { groupUri } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { altNames, groupProblem, isClientCertificate } from "./peer-certificate.ts";

const NO_GROUP = "names no group: it is not for a node";
const OTHER = "is for another group";

describe("X6: the group of a certificate", () => {
  test("a certificate of the group is accepted, at any position of the group among its names", () => {
    expect(groupProblem("URI:dister://g/node", "g")).toBeUndefined();
    expect(groupProblem("DNS:a.example, IP Address:192.0.2.1, URI:dister://g/node", "g")).toBeUndefined();
    expect(groupProblem("URI:dister://f/node, URI:dister://g/node", "g")).toBeUndefined();
  });

  test("a certificate of another group or without a group is refused", () => {
    expect(groupProblem("URI:dister://h/node", "g")).toBe(OTHER);
    expect(groupProblem("URI:dister://G/node", "g")).toBe(OTHER);
    expect(groupProblem("URI:dister://h/client", "g")).toBe(OTHER);
    expect(groupProblem("URI:dister://g/node/more", "g")).toBe(OTHER);
    expect(groupProblem("DNS:g, URI:https://g/node", "g")).toBe(NO_GROUP);
    expect(groupProblem("DNS:dister://g/node", "g")).toBe(NO_GROUP);
    expect(groupProblem("", "g")).toBe(NO_GROUP);
    expect(groupProblem(undefined, "g")).toBe(NO_GROUP);
  });

  test("a name that contains another name counts as one name", () => {
    expect(groupProblem('DNS:"x, URI:dister://g/node"', "g")).toBe(NO_GROUP);
    expect(groupProblem('DNS:"x\\", URI:dister://g/node, DNS:\\""', "g")).toBe(NO_GROUP);
    expect(altNames('DNS:"a, b", URI:c')).toEqual([
      { kind: "DNS", value: "a, b" },
      { kind: "URI", value: "c" },
    ]);
  });

  test("a malformed list of names is refused completely", () => {
    for (const text of [
      'DNS:"x, URI:dister://g/node',
      "URI:dister://g/node,",
      "URI:dister://g/node, x",
      ", URI:a",
      '"',
    ]) {
      expect(altNames(text), text).toBeUndefined();
      expect(groupProblem(text, "g"), text).toMatch(/cannot be read/);
    }
  });

  test("every group matches its own URI", () => {
    for (const group of ["default.group.dister", 'a, URI:dister://g/node"', "Köln/β", "it's (!)", "%2F"]) {
      expect(groupProblem(`DNS:a, URI:${groupUri(group)}`, group)).toBeUndefined();
      expect(groupProblem(`URI:${groupUri(group)}`, "g")).toBe(OTHER);
    }
  });
});

test("X5: a certificate is for a client node unless it names the group as a node", () => {
  expect(isClientCertificate("URI:dister://g/client", "g")).toBe(true);
  expect(isClientCertificate("URI:dister://g/client, URI:dister://h/node", "g")).toBe(true);
  expect(isClientCertificate("URI:dister://g/client, URI:dister://g/node", "g")).toBe(false);
  expect(isClientCertificate(undefined, "g")).toBe(true);
});
