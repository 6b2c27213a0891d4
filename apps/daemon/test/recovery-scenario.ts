// A program of outage-answers.e2e.test.ts, in which the surviving server is recovered. It prints each finding as a line of JSON.

import { existsSync } from "node:fs";
import { until } from "@dister/testing/internal";
import { HOSTS, listen, putService, recoverFirstNode, reportAt, startNode } from "./outage-nodes.ts";

const [, dying] = await Promise.all(HOSTS.map(listen));
const [server, other] = await Promise.all([startNode(0, { MinNode: 2 }), startNode(1, { MinNode: 2 })]);
await until(async () => (await putService(server.node.url)).ok);
await reportAt(2, [server]);
await other.node.stop();
dying!.close();
await reportAt(1, [server]);
await server.node.stop();

const recovered = await recoverFirstNode();
await until(() => recovered.node.node.notReady === undefined);
// These answers come from the new process, and from the library that has seen the outage.
await server.report();
await until(() => !existsSync("node0/dister.db/outage.json"));
await reportAt(2, [recovered]);
process.exit(0);
