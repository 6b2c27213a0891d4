const library = require("@dister/client");
const { startTestCluster, startTestNode } = require("@dister/daemon/testing");
const usesClient = require("./uses-client.cjs");

// The machine that runs this can be busy.
jest.setTimeout(60_000);

test("a node", async () => {
  const node = await startTestNode();
  await usesClient(node.client, library);
  await node.stop();
});

test("a cluster that loses its leader", async () => {
  const cluster = await startTestCluster(3);
  await cluster.kill(await cluster.leader());
  await usesClient(cluster.client, library);
  await cluster.stop();
});
