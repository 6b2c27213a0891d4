// Serves the built site on loopback, at the port in `PORT`. `vitepress preview` would listen on all addresses.

import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import sirv from "sirv";
import { SITE_DIRECTORY } from "./pages.ts";

const files = sirv(SITE_DIRECTORY, {
  // Each request reads the disk, so a reload shows a later build.
  dev: true,
  setHeaders(response, path) {
    if (path.endsWith(".txt")) response.setHeader("content-type", "text/plain; charset=utf-8");
  },
});

const server = createServer(files).listen(Number(process.env["PORT"] ?? 4173), "127.0.0.1", () => {
  const { port } = server.address() as AddressInfo;
  console.log(`The documentation is at http://127.0.0.1:${port}/ until you press Ctrl-C.`);
});
