// What every runtime must be able to do with the client. `client` is connected to a node, `library` is `@dister/client`.
// An ES module that esbuild has bundled has no `require`.
const assert = process.getBuiltinModule("node:assert/strict");

module.exports = async function usesClient(client, { connect, DisterError, ERRORS, isDisterError }) {
  const key = `key-${Math.random()}`;
  const { logId } = await client.kv.set(key, "text");
  assert.equal(typeof logId, "number");
  for await (const event of client.watch({ key })) {
    assert.equal(event.value, "text");
    break;
  }
  await client.kv.set(key, Uint8Array.of(0, 255));
  assert.deepEqual([...(await client.kv.getBytes(key))], [0, 255]);
  await (await client.lock(key)).release();

  const refused = await client.kv.set(key, "again", { ifAbsent: true }).catch((error) => error);
  assert.ok(refused instanceof DisterError && refused instanceof Error && isDisterError(refused), String(refused));
  assert.ok(refused.code in ERRORS);

  // A write that was never sent has a certain outcome. Only the cause of the error shows that.
  for (const transport of typeof fetch === "function" ? ["websocket", "http"] : ["websocket"]) {
    const cutOff = connect({ urls: process.env.DEAD_URL, transport, retries: 0, onError: () => {} });
    const error = await cutOff.kv.set(key, "lost").catch((thrown) => thrown);
    await cutOff.close();
    // The fetch of Deno also reports a refused connection after it has sent a request.
    const code = transport === "http" && process.versions.deno ? "UNKNOWN_OUTCOME" : "PEER_UNREACHABLE";
    assert.equal(`${transport} ${error.code}`, `${transport} DISTER_ERR_${code}`);
  }
};
