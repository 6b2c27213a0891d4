import { expect, test } from "vitest";
import { type ClusterSources, chooseCluster } from "./cluster-choice.ts";

const file = { name: "dister.yaml", hosts: ["vm1", "vm2"], isNamed: false };
const variable = ["http://a.invalid"];

test.for<[string, ClusterSources, string[], string]>([
  ["nothing", {}, [], "the node of this machine"],
  ["DISTER_URL", { variable, installed: "node" }, [], "http://a.invalid (from DISTER_URL)"],
  ["hosts", { file }, file.hosts, "vm1, vm2 (from dister.yaml)"],
  ["hosts, on a machine of the service", { file, installed: "service" }, [], "the node of this machine"],
  ["the variables of a unit", { file, variable, installed: "service" }, [], "http://a.invalid (from DISTER_URL)"],
])("a command with %s has one cluster", ([, sources, hosts, text]) => {
  expect(chooseCluster(sources)).toEqual({ hosts, text });
});

test.for<[string, ClusterSources, string]>([
  ["DISTER_URL", { file, variable }, "http://a.invalid"],
  ["an installed node", { file, installed: "node" }, "http://127.0.0.1:4168"],
  [
    "the installed service, if --file names them",
    { file: { ...file, isNamed: true }, installed: "service" },
    "http://127.0.0.1:4168",
  ],
])("hosts conflict with %s, until an option chooses", ([, sources, url]) => {
  expect(() => chooseCluster(sources)).toThrow(`--ssh vm1,vm2 or --api ${url}`);
  expect(chooseCluster({ ...sources, ssh: ["vm1"] }).hosts).toEqual(["vm1"]);
  expect(chooseCluster({ ...sources, api: [url] }).hosts).toEqual([]);
});
