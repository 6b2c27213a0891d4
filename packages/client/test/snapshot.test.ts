import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { ManualClock } from "@dister/testing";
import { describe, expect, onTestFinished, test } from "vitest";
import { lightFetch } from "../src/connection/light-fetch.ts";
import { connect } from "../src/index.ts";
import { NODE_HEADERS } from "./fake-node.ts";

describe.each([
  ["the fetch of Node.js", fetch],
  ["the light fetch", lightFetch()],
])("the download of a backup with %s", (_name, fetch) => {
  /** Starts a download whose node is the test, and reads its first chunk. */
  async function download(signal?: AbortSignal) {
    const server = createServer().listen(0, "127.0.0.1");
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, "listening");
    const clock = new ManualClock();
    const client = connect({
      urls: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      fetch,
      platform: { clock },
    });
    onTestFinished(() => client.close());
    const starting = client.snapshot({ timeoutMs: 1_000, signal });
    const response: ServerResponse = (await once(server, "request"))[1];
    response
      .writeHead(200, { ...NODE_HEADERS, "content-type": "application/octet-stream", "x-dister-logid": 7 })
      .write("a");
    const { logId, chunks } = await starting;
    const reader = chunks[Symbol.asyncIterator]();
    await reader.next();
    return { clock, response, logId, chunks, reader };
  }

  test("the time limit does not include the time that the consumer takes", async () => {
    const { clock, response, logId, chunks } = await download();
    clock.advance(5_000);
    response.end("rest");
    expect([logId, await text(chunks)]).toEqual([7, "rest"]);
  });

  test("a silent node causes an error, and not a short file", async () => {
    const { clock, reader } = await download();
    const next = reader.next();
    clock.advance(1_000);
    await expect(next).rejects.toMatchObject({
      code: "DISTER_ERR_TIMEOUT",
      message: "the next chunk of the snapshot took longer than 1000 ms",
    });
  });

  test("a broken connection causes an error, and not a short file", async () => {
    const { response, reader } = await download();
    response.destroy();
    await expect(reader.next()).rejects.toMatchObject({ code: "DISTER_ERR_PEER_UNREACHABLE" });
  });

  test("a signal ends the wait for a chunk with its reason", async () => {
    const aborting = new AbortController();
    const next = (await download(aborting.signal)).reader.next();
    aborting.abort(new Error("enough"));
    await expect(next).rejects.toThrow("enough");
  });

  test("leaving the loop closes the connection", async () => {
    const { response, reader } = await download();
    await Promise.all([once(response, "close"), reader.return!()]);
    expect(response.destroyed).toBe(true);
  });
});
