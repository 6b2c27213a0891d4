// The life of a cluster on loopback. Every step is a command that you can type.
import { Cluster } from "./processes.mjs";
import { until } from "./until.mjs";

const cluster = new Cluster();
try {
  // One known address per node is enough.
  await cluster.add("a", {});
  await cluster.add("b", { knows: ["a"] });
  await cluster.add("c", { knows: ["b"] });
  for (const name of ["a", "b", "c"]) cluster.start(name);
  const first = await cluster.settled("a", ["a", "b", "c"]);
  console.log("three servers found a cluster:", first !== undefined);
  await cluster.dister("a", "kv", "set", "color", "blue");

  await cluster.add("d", { knows: ["c"] });
  cluster.start("d");
  await cluster.settled("d", ["a", "b", "c", "d"]);
  console.log("a fourth one joins and can read:", (await cluster.dister("d", "kv", "get", "color")).data);

  const leader = await cluster.settled("d", ["a", "b", "c", "d"]);
  const left = ["a", "b", "c", "d"].filter((name) => name !== leader);
  await cluster.dister(left[0], "node", "rm", leader);
  const next = await cluster.settled(left[0], left);
  console.log("the leader is removed, and another one is elected:", next !== undefined && next !== leader);
  await cluster.stop(leader);

  await cluster.add("monitor", { role: "monitor", knows: [left[0]] });
  await cluster.add("client", { role: "client", knows: left });
  cluster.start("monitor");
  cluster.start("client");
  await cluster.settled("monitor", left, ["monitor"]);
  await cluster.dister("monitor", "kv", "set", "shape", "round");
  console.log(
    "a monitor stores everything without a vote:",
    (await cluster.dister("monitor", "kv", "get", "shape")).data,
  );
  await until("an answer of the client", () => cluster.dister("client", "kv", "set", "size", "7"));
  const seen = (await cluster.dister("client", "kv", "get", "size")).data;
  console.log(
    "a client node stores nothing and is not a member:",
    seen,
    !(await cluster.members(left[0])).has("client"),
  );

  const wiped = left.find((name) => name !== next);
  const old = (await cluster.members(next)).get(wiped).id;
  await cluster.stop(wiped, "SIGKILL");
  cluster.wipe(wiped);
  cluster.start(wiped);
  await until("a new id of the wiped server", async () => (await cluster.members(next)).get(wiped).id !== old);
  await cluster.settled(next, left, ["monitor"]);
  console.log("a server without its data joins again, in the place of its old id: true");

  const file = cluster.path("today.backup");
  await cluster.dister("client", "kv", "set", "when", "before the backup");
  await cluster.dister(next, "snapshot", "save", file);
  await cluster.dister(next, "kv", "set", "when", "after it");
  const { data: inspected } = await cluster.dister(null, "snapshot", "inspect", file);
  console.log("a backup is saved while the cluster runs:", inspected.keys, "keys");
  await cluster.add("restored", { minNode: 1 });
  await cluster.dister(null, "snapshot", "restore", file, "--force", ...cluster.flags("restored"));
  cluster.start("restored");
  await cluster.settled("restored", ["restored"]);
  const when = (await cluster.dister("restored", "kv", "get", "when")).data;
  const clusterOf = async (name) => (await cluster.dister(name, "status")).data.cluster;
  const isNew = (await clusterOf("restored")) !== (await clusterOf(next));
  console.log("it is restored into a new cluster:", when, isNew);
  console.log("exit codes of the nodes:", [...new Set(await cluster.end())]);
} finally {
  await cluster.end();
}
// prints: three servers found a cluster: true
// prints: a fourth one joins and can read: blue
// prints: the leader is removed, and another one is elected: true
// prints: a monitor stores everything without a vote: round
// prints: a client node stores nothing and is not a member: 7 true
// prints: a server without its data joins again, in the place of its old id: true
// prints: a backup is saved while the cluster runs: 4 keys
// prints: it is restored into a new cluster: before the backup true
// prints: exit codes of the nodes: [ 0 ]
