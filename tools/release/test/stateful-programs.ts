// Two real programs that keep their state in their own files. Each has a page, and stores orders with a title.

import { cpSync } from "node:fs";
import { join } from "node:path";
import { run } from "../src/run.ts";

export interface StatefulProgram {
  readonly name: string;
  readonly isAvailable: boolean;
  /** Adds the program to the `/usr/local` of a machine. */
  install(local: string): Promise<unknown>;
  /** The files of its repository. `start.sh` runs it, with its state in `data`. */
  readonly files: Readonly<Record<string, string>>;
  /** Files with which the page fails, while the check passes. */
  readonly brokenFiles: Readonly<Record<string, string>>;
  readonly page: string;
  readonly check: string;
  /** A directory of the release into which the program writes. */
  readonly writable?: string;
  /** A script that runs once after the first start. */
  readonly setUp?: string;
  /** A POST to this path stores an order. A GET lists the orders, page by page. */
  readonly orders: string;
}

export const LOGIN = "alice:a-long-password";
const GITEA_PROGRAM = process.env["GITEA_PROGRAM"];

function flows(pageStatus: number): string {
  const routes = [
    ["get", "/up", ""],
    ["get", "/", `msg.statusCode = ${pageStatus};`],
    ["post", "/orders", 'global.set("orders", [...(global.get("orders") ?? []), msg.payload]);'],
    ["get", "/orders", 'msg.payload = msg.req.query.page === "1" ? global.get("orders") : [];'],
  ];
  const nodes = routes.flatMap(([method, url, code], at) => [
    { id: `in${at}`, z: "tab", type: "http in", method, url, wires: [[`do${at}`]] },
    { id: `do${at}`, z: "tab", type: "function", func: `${code} return msg;`, outputs: 1, wires: [[`out${at}`]] },
    { id: `out${at}`, z: "tab", type: "http response", wires: [] },
  ]);
  return JSON.stringify([{ id: "tab", type: "tab" }, ...nodes.map((node) => ({ ...node, x: 0, y: 0 }))]);
}

export const NODE_RED: StatefulProgram = {
  name: "Node-RED",
  isAvailable: true,
  install: (local) =>
    run("npm", ["install", "--global", `--prefix=${local}`, "--prefer-offline", "node-red@4.1.0"], local),
  files: {
    "start.sh": 'exec node-red --settings ./settings.js --userDir data "$PWD/flows.json"',
    "settings.js": `module.exports = {
      uiHost: process.env.HOST, uiPort: process.env.PORT, httpAdminRoot: false,
      contextStorage: { default: { module: "localfilesystem" } },
    };`,
    "flows.json": flows(200),
  },
  brokenFiles: { "flows.json": flows(500) },
  page: "/",
  check: "/up",
  orders: "/orders",
};

const GITEA_SETTINGS = [
  "[server]\nHTTP_ADDR = 127.0.0.1\nDISABLE_SSH = true",
  "[database]\nDB_TYPE = sqlite3",
  "[security]\nINSTALL_LOCK = true\nPASSWORD_HASH_ALGO = pbkdf2_v1",
].join("\n");

export const GITEA: StatefulProgram = {
  name: "Gitea",
  isAvailable: GITEA_PROGRAM !== undefined,
  install: async (local) => cpSync(GITEA_PROGRAM!, join(local, "bin/gitea")),
  files: {
    "start.sh": 'exec gitea --work-path "$PWD" web --port "$PORT"',
    "custom/conf/app.ini": GITEA_SETTINGS,
  },
  brokenFiles: { "custom/conf/app.ini": `${GITEA_SETTINGS}\n[repository]\nROOT = /home/shop/mistyped` },
  page: "/api/v1/repos/alice/orders/commits",
  check: "/api/healthz",
  // Gitea writes the tokens that it generates into app.ini.
  writable: "custom/conf",
  setUp: `dister exec -- sh -c 'gitea --work-path "$PWD" admin user create --username ${LOGIN.replace(":", " --password ")} --email alice@example.invalid --must-change-password=false'
    curl -fsS -u ${LOGIN} --json '{"name":"orders","auto_init":true}' 127.0.0.1:3000/api/v1/user/repos`,
  orders: "/api/v1/repos/alice/orders/issues",
};
