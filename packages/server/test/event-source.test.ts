// A real EventSource, which gives up for good at any status but 200. Node.js has it only behind a flag, so it runs in a process.
import { Child } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { MemoryCluster, request, type TestNode } from "./memory-cluster.ts";

const PROGRAM = `
  const source = new EventSource(process.argv[1]);
  source.onmessage = ({ data }) => console.log("value", JSON.parse(data).value);
  source.onerror = ({ data }) => {
    if (source.readyState === EventSource.CLOSED) console.log("closed for good");
    else if (data !== undefined) console.log("error", JSON.parse(data).status);
  };
  setInterval(() => {}, 1000);
`;
const PATH = "/api/v1/watch?key=color";

function follow({ url }: { readonly url: string }): Child {
  const child = new Child([process.execPath, "--experimental-eventsource", "--eval", PROGRAM, url + PATH]);
  onTestFinished(async () => void (await child.signal("SIGKILL")));
  return child;
}

async function start(count: number): Promise<{ cluster: MemoryCluster; nodes: TestNode[] }> {
  const cluster = new MemoryCluster();
  onTestFinished(() => cluster.close());
  return { cluster, nodes: await cluster.bootstrap(count) };
}

async function setColor(node: TestNode, color: string): Promise<void> {
  await expect.poll(async () => (await request(node, "POST", "/api/v1/batch/set-keys", { color })).status).toBe(200);
}

test("an EventSource resumes after a loss of the majority, and others get an error", { tags: "slow" }, async () => {
  const { cluster, nodes } = await start(3);
  const node = nodes[0]!;
  await setColor(node, "red");
  const early = follow(node);
  await early.prints(/value red/);

  await Promise.all(nodes.slice(1).map((one) => one.kill()));
  await expect.poll(() => node.node.status?.leader).toBeNull();
  const late = follow(node);
  await late.prints(/error 50[34]|closed for good/);
  // The second error is the reply to a reconnection.
  await early.prints(/error 50[34].*error 50[34]|closed for good/s);
  expect(early.output + late.output).not.toContain("closed for good");
  const accepted = ["*/*", "application/json", "text/event-stream"];
  const replies = await Promise.all(accepted.map((accept) => fetch(node.url + PATH, { headers: { accept } })));
  for (const { status } of replies) expect(status).toBeOneOf([503, 504]);

  await cluster.start(2, {});
  await setColor(node, "green");
  for (const source of [early, late]) await source.prints(/value green/);
  expect(early.output.match(/value red/g)).toHaveLength(1);
});

test("an EventSource without a token gives up, because another attempt cannot help", async () => {
  const { nodes } = await start(1);
  await request(nodes[0]!, "POST", "/api/v1/tokens/bootstrap");
  await follow(nodes[0]!).prints(/closed for good/);
});
