// Runs the recipe for Next.js of docs/guides/applications.md with the packed client. The other hosts are in hosts.deep.test.ts.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { installProject, RECIPES } from "./project.ts";
import { Shop } from "./shop.ts";
import { runSteps, sigterm } from "./steps.ts";

const project = await installProject(["next@16.5.3", "react@19.3.1", "react-dom@19.3.1"]);

/** By default, `next build` and `next dev` ask the npm registry for security updates. */
const CONFIG = { "next.config.mjs": "export default { experimental: { agentUpgrade: false } };" };
/** Keeps any other version check of `next dev` on this machine. */
const NO_VERSION_CHECK = `
  const original = fetch;
  globalThis.fetch = (url, options) =>
    String(url).startsWith("https:") ? Promise.reject(new Error("offline")) : original(url, options);`;

describe.each(["webpack", "turbopack"])("Next.js with %s", (bundler) => {
  it("starts, calls, avoids a dead and a hanging instance, and stops under load", async (test) => {
    const build = ["next", "build", `--${bundler}`];
    const command = ["next", "start", "--hostname", "127.0.0.1"];
    // The listener of Next.js ends the process with this status.
    await runSteps(project, { name: "Next.js", files: CONFIG, build, command, stop: sigterm({ code: 143 }) }, test);
  });

  it("keeps one connection across edits in next dev", async (test) => {
    const shop = await Shop.create(test, project, { ...CONFIG, "offline.cjs": NO_VERSION_CHECK });
    await shop.addBackend("orders");
    const proxy = createServer((socket) => {
      pipeline(socket, connect(Number(new URL(shop.node.url).port), "127.0.0.1"), socket, () => {});
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    test.onTestFinished(() => void proxy.close());
    shop.start(["next", "dev", `--${bundler}`, "--hostname", "127.0.0.1"], {
      DISTER_URL: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
      NODE_ENV: "development",
      NODE_OPTIONS: "--require=./offline.cjs",
    });
    await expect.poll(() => shop.call("GET")).toBe("GET");

    const route = `
      import { edit } from "../dister.mjs";
      export const PUT = async () => new Response(await callOrders("PUT", edit));`;
    for (const edit of ["1", "2", "3"]) {
      writeFileSync(join(shop.directory, "dister.mjs"), `${RECIPES["dister.mjs"]}export const edit = "${edit}";`);
      writeFileSync(join(shop.directory, "app/route.js"), RECIPES["app/route.js"] + route);
      await expect.poll(() => shop.call("PUT")).toBe(`PUT${edit}`);
    }
    await expect.poll(() => promisify(proxy.getConnections.bind(proxy))()).toBe(1);
    expect(await shop.ids()).toHaveLength(1);
  });
});
