// Each way in which a call or a message can fail to be sent ends in an error that its sender sees.
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { DisterError, type RpcHandler } from "@dister/types";
import { receive, send, TcpPeers, type TcpPeersOptions } from "@dister/wire";
import { expect, onTestFinished, test } from "vitest";
import { A, B, infoOf, Lines, open } from "./lab.ts";

const NONE = new Uint8Array(0);
/** Longer than the time limit of a test, so that a call that is left to time out fails the test. */
const NEVER = { timeoutMs: 3_600_000 };

async function callerOf(handler: RpcHandler, logger = new Lines()): Promise<() => Promise<Uint8Array>> {
  const a = await open(A);
  const b = await open(B, {}, { logger });
  onTestFinished(async () => void (await Promise.all([a.close(), b.close()])));
  b.serve("m", handler);
  a.setPeer(B, { host: "127.0.0.1", ports: { ...b.ports(), api: 0 } });
  await expect.poll(() => a.connections()).toBe(2);
  return () => a.call(B, "m", NONE, NEVER);
}

test("L3: each of 100 calls with answers of 1 MiB gets its answer, or an error that says that it was executed", {
  tags: "slow",
}, async () => {
  const answer = new Uint8Array(1024 * 1024);
  const allArrived = Promise.withResolvers<void>();
  let count = 0;
  const logger = new Lines();
  const call = await callerOf(async () => {
    if (++count === 100) allArrived.resolve();
    await allArrived.promise;
    return answer;
  }, logger);
  const results = await Promise.all(
    Array.from({ length: 100 }, () =>
      call().then(
        ({ length }) => length,
        (error: DisterError) => `${error.code} ${error.effect}`,
      ),
    ),
  );
  expect(new Set(results)).toEqual(new Set([answer.length, "DISTER_ERR_PEER_UNREACHABLE unknown"]));
  expect(logger.lines.join()).toContain("warn answer dropped");
  expect((await call()).length).toBe(answer.length);
});

test.each([["a text"], [undefined], [[1, 2]]])(
  "a handler that returns %j fails its call as invalid, and is logged",
  async (answer) => {
    const logger = new Lines();
    const call = await callerOf(async () => answer as never, logger);
    await expect(call()).rejects.toMatchObject({
      code: "DISTER_ERR_INVALID",
      details: { field: "answer of the handler of m" },
    });
    expect(logger.lines.join()).toContain("error call handler failed");
  },
);

test("an error of a handler reaches the caller even if some of its details cannot be sent", async () => {
  const details = { name: "shop", big: 1n, nested: {} } as never;
  const call = await callerOf(() => Promise.reject(new DisterError("DISTER_ERR_SERVICE_NOT_FOUND", details)));
  await expect(call()).rejects.toMatchObject({ code: "DISTER_ERR_SERVICE_NOT_FOUND", details: { name: "shop" } });
});

test("L4: a text as body is refused, and receive needs no options", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [accepted] = (await once(server, "connection")) as [Socket];
  onTestFinished(() => void accepted.destroy());
  const info = infoOf(A);
  await expect(send(socket, { head: 1, body: "hello" as never, info })).rejects.toMatchObject({
    details: { field: "msg.body" },
  });
  await send(socket, { head: 2, body: Uint8Array.of(7), info });
  expect(await receive(accepted)).toEqual({ head: 2, body: Buffer.of(7), info });
  socket.destroy();
});

// The address is not one of this machine, so no port is ever opened: getting as far as binding it shows that it was allowed.
test.each<[Partial<TcpPeersOptions>, string]>([
  [{ secret: undefined }, "DISTER_ERR_INVALID"],
  [{ secret: "" }, "DISTER_ERR_INVALID"],
  [{ secret: [] }, "DISTER_ERR_INVALID"],
  [{ secret: "long and random" }, "DISTER_ERR_CONFIG"],
  [{ insecure: true }, "DISTER_ERR_CONFIG"],
])("L4: listening on a public address with %j ends with %s", async (guard, code) => {
  const listening = TcpPeers.listen({ host: "192.0.2.1", self: { id: A }, ...guard });
  await expect(listening).rejects.toMatchObject({ code });
});
