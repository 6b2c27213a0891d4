// A node inside your own program: no other process, the data in a directory.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "@dister/client";
import { createNode } from "@dister/daemon";

const SavePath = mkdtempSync(join(tmpdir(), "dister-example-"));
const config = { SavePath, Ports: { raft: 0, repl: 0, api: 0 } }; // 0: any free port

let node = await createNode(config);
await connect({ urls: node.url }).kv.set("greeting", "hello");
await node.stop();

node = await createNode(config); // The same directory: the same node, the same data.
console.log(await connect({ urls: node.url }).kv.get("greeting"));
await node.stop();
rmSync(SavePath, { recursive: true });
// prints: hello
