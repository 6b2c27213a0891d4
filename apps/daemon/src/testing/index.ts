/** Real nodes for the tests of applications. They run in child processes, so that no test runner has to load them. */
export { reservePorts } from "@dister/testing/internal";
export { startTestCluster, startTestNode, type TestCluster, type TestConfig, type TestNode } from "./test-cluster.ts";
