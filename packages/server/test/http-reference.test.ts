import { readFile } from "node:fs/promises";
import { until } from "@dister/testing/internal";
import { createConfig, lintFromString } from "@redocly/openapi-core";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type ApiDocument, assertDocumented } from "./api-document.ts";
import { MemoryCluster, ready, request, type TestNode } from "./memory-cluster.ts";

const REFERENCE = await readFile(new URL("../../../docs/reference/http-api.md", import.meta.url), "utf8");

let cluster: MemoryCluster;
let node: TestNode;
beforeAll(async () => {
  cluster = new MemoryCluster();
  [node] = (await cluster.bootstrap(1)) as [TestNode];
});
afterAll(() => cluster.close());

async function documentOf({ url }: { readonly url: string }): Promise<ApiDocument> {
  return (await (await fetch(`${url}/openapi.json`)).json()) as ApiDocument;
}

describe("/openapi.json", () => {
  it("passes the recommended rules of Redocly's linter", { tags: "slow" }, async () => {
    const config = await createConfig({ extends: ["recommended"] });
    const problems = await lintFromString({ source: JSON.stringify(await documentOf(node)), config });
    expect(problems.map(({ ruleId, message, location }) => `${ruleId}: ${message} ${location[0]?.pointer}`)).toEqual(
      [],
    );
  });

  it("is the same on a client node", async () => {
    const client = await cluster.startClient(9, { peers: [1] });
    await ready(client);
    expect(await documentOf(client)).toEqual(await documentOf(node));
  });
});

interface Example {
  readonly command: string;
  /** The documented reply. */
  readonly reply: string;
}

/** Every `curl` command with its reply: the comment after it, or the block after it. */
function examples(): Example[] {
  const blocks = [...REFERENCE.matchAll(/^```sh\n(curl [\s\S]*?)```(?:\n\n```json\n([\s\S]*?)```)?/gm)];
  return blocks.flatMap(([, text, data]) => {
    const commands = [...text!.matchAll(/^(curl (?:.*\\\n)*.*)\n((?:#.*\n)*)/gm)];
    return commands.map(([, command, comment]) => ({
      command: command!.replaceAll("\\\n", ""),
      reply: comment === "" ? (data ?? "") : comment!.replaceAll(/^# ?/gm, ""),
    }));
  });
}

/** Runs a `curl` command at the node. */
async function run(command: string): Promise<{ init: RequestInit; path: string; response: Response }> {
  const words = [...command.matchAll(/'([^']*)'|(\S+)/g)].map(([, quoted, plain]) => quoted ?? plain!);
  const optionOf = (option: string): string | undefined => words[words.indexOf(option) + 1 || words.length];
  const [name, type] = optionOf("-H")?.split(": ") ?? [];
  const init = {
    method: optionOf("-X") ?? (words.includes("-T") ? "PUT" : "GET"),
    body: optionOf("-d") ?? (words.includes("-T") ? '"events {}"' : null),
    headers: name === undefined ? {} : { [name]: type! },
  };
  const path = words.find((word) => word.startsWith("http:"))!.replace("http://127.0.0.1:4168", "");
  return { init, path, response: await fetch(node.url + path, init) };
}

/** Replaces all values by their types. Only instances with a loopback address have a `member`. */
function shapeOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(shapeOf);
  if (typeof value !== "object" || value === null) return value === null ? null : typeof value;
  const fields = Object.entries(value).filter(([name]) => name !== "member");
  return Object.fromEntries(fields.map(([name, one]) => [name, shapeOf(one)]));
}

/** The first events of a stream. */
async function eventsOf(response: Response, count: number): Promise<unknown[]> {
  let text = "";
  const decoder = new TextDecoder();
  for await (const chunk of response.body!) {
    text += decoder.decode(chunk as Uint8Array, { stream: true });
    const events = [...text.matchAll(/^data: (.*)$/gm)];
    if (events.length >= count) return events.map(([, event]) => JSON.parse(event!) as unknown);
  }
  throw new Error(`the stream ended: ${text}`);
}

describe("the curl examples of docs/reference/http-api.md", () => {
  beforeAll(async () => {
    const db = { host: "127.0.0.1", port: Number(new URL(node.url).port), checks: [{ type: "tcp", intervalMs: 100 }] };
    const site = {
      id: "site-1",
      tags: ["eu", "v2"],
      meta: { rack: "r1" },
      host: "127.0.0.1",
      port: 1,
      checks: [{ type: "http", url: "/up" }],
    };
    const services = [
      { name: "db", instances: [1, 2].map((number) => ({ ...db, id: `db-${number}` })) },
      { name: "site", instances: [site] },
    ];
    await request(node, "POST", "/api/v1/batch/set-services?replace=true", services);
    await until(() => node.state.service("db")!.instances.every(({ health }) => health === "passing"));
    await request(node, "PUT", "/api/v1/services/db/instances/db-1/mode", { mode: "draining" });
  });
  beforeEach(async () => {
    await request(node, "POST", "/api/v1/batch/delete-keys", ["color", "app/a", "app/b"]);
    await request(node, "POST", "/api/v1/batch/set-keys", {
      color: "blue",
      "app/a": "1",
      "web/nginx.conf": "events {}",
    });
  });

  it.each(examples())("$command", async ({ command, reply }) => {
    if (command.includes("limit=1")) await request(node, "POST", "/api/v1/batch/set-keys", { "app/b": "2" });
    const index = `ifModifyIndex=${node.state.kv("color")!.modifyIndex}`;
    const { init, path, response } = await run(command.replace(/ifModifyIndex=\d+/, index));
    const { status } = response;
    expect(status).toBe(reply === "" ? 204 : 200);
    if (!reply.startsWith("data: ")) {
      const type = response.headers.get("content-type")?.split(";")[0];
      const isJson = type === "application/json";
      const received: unknown = await (isJson ? response.json() : response.text());
      await assertDocumented({ method: init.method!, path, sent: init.body ?? undefined, status, type, received });
      if (isJson) expect(shapeOf(received)).toEqual(shapeOf(JSON.parse(reply)));
      else expect(received).toBe(reply.trimEnd());
      return;
    }
    const documented = [...reply.matchAll(/^data: (.*)$/gm)].map(([, event]) => JSON.parse(event!) as unknown);
    expect(shapeOf(await eventsOf(response, documented.length))).toEqual(shapeOf(documented));
  });

  it("are more than a few", () => expect(examples().length).toBeGreaterThan(7));
});
