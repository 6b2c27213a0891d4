import type { OutgoingSnapshot } from "@dister/types";
import { describe, expect } from "vitest";
import type { Store } from "../src/index.ts";
import { check, filling } from "./check.ts";
import { drain, sameBytes, writeAll } from "./harness.ts";

/** Tests for snapshots with interrupted transfers: duties 8 and 9. */
describe("resumableSnapshots", () => {
  check("an outgoing snapshot has the chunks of its position, starting at any chunk", async (store, make) => {
    await store.apply(filling(make));
    const chunks = await drain(await store.snapshot());
    const outgoing = await store.outgoing(1);
    expect(outgoing.position, "position").toEqual(store.applied());
    expect(outgoing.content.chunkCount, "number of chunks").toEqual(chunks.length);
    const bytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
    expect(outgoing.content.byteCount, "number of bytes").toEqual(bytes);
    expect(outgoing.content.digest).toMatch(/^[0-9a-f]{64}$/);
    for (let first = 0; first <= chunks.length; first++) {
      sameBytes(await chunksOf(outgoing, first), chunks.slice(first), `chunks from ${first} on`);
    }
  });

  check("an outgoing snapshot is reused until it is too old or discarded", async (store, make) => {
    await store.apply(filling(make));
    const first = await store.outgoing(1);
    await store.apply([make.set(["later", "1"])]);
    const again = await store.outgoing(first.position.index);
    expect([again.position, again.content], "the reused snapshot").toEqual([first.position, first.content]);
    const newer = await store.outgoing(first.position.index + 1);
    expect(newer.position, "position of the newer snapshot").toEqual(store.applied());
    expect(newer.content.digest).not.toBe(first.content.digest);
    await expect(chunksOf(first, 0), "reading a replaced snapshot").rejects.toMatchObject({
      code: "DISTER_ERR_SNAPSHOT",
    });
    store.discardOutgoing();
    store.discardOutgoing();
    await expect(chunksOf(newer, 0), "reading a discarded snapshot").rejects.toMatchObject({
      code: "DISTER_ERR_SNAPSHOT",
    });
  });

  check("concurrent requests for an outgoing snapshot get the same one", async (store, make) => {
    await store.apply(filling(make));
    const [one, other] = await Promise.all([store.outgoing(1), store.outgoing(1)]);
    expect(one.content, "content").toEqual(other.content);
    sameBytes(await chunksOf(one, 0), await chunksOf(other, 0), "chunks");
  });

  check("S2: a suspended transfer resumes after its last chunk", async (store, make, another) => {
    await store.apply(filling(make));
    const { position, membership, content, chunks } = await outgoingOf(store);
    const other = await another();
    const first = await other.restore(position, membership, content);
    expect(first.chunkCount, "chunks at first").toEqual(0);
    await first.write(chunks[0]!);
    first.suspend();
    first.suspend();
    await expect(first.write(chunks[1]!), "writing after it was suspended").rejects.toMatchObject({
      code: "DISTER_ERR_SNAPSHOT",
    });
    const second = await other.restore(position, membership, content);
    expect(second.chunkCount, "received chunks").toEqual(1);
    await writeAll(second, chunks.slice(1));
    expect(other.applied(), "applied").toEqual(position);
    sameBytes(await drain(await other.snapshot()), chunks, "chunks of the restored state");
  });

  check("S2: chunks of one snapshot are never used for another", async (store, make, another) => {
    await store.apply(filling(make));
    const { position, membership, content, chunks } = await outgoingOf(store);
    const digest = content.digest.replaceAll(/./g, "0");
    const other = await another();
    for (const next of [
      () => other.restore(position, membership, { ...content, digest }),
      () => other.restore({ ...position, index: position.index + 1 }, membership, content),
      () => other.restore(position, membership),
    ]) {
      const first = await other.restore(position, membership, content);
      expect(first.chunkCount, "chunks at first").toEqual(0);
      await first.write(chunks[0]!);
      first.suspend();
      const sink = await next();
      expect(sink.chunkCount, "chunks of another snapshot").toEqual(0);
      sink.abort();
    }
  });

  check(
    "S2: a second transfer of the same snapshot ends the first and continues with its chunks",
    async (store, make, another) => {
      await store.apply(filling(make));
      const { position, membership, content, chunks } = await outgoingOf(store);
      const other = await another();
      const first = await other.restore(position, membership, content);
      await first.write(chunks[0]!);
      const second = await other.restore(position, membership, content);
      await expect(first.write(chunks[1]!), "the first transfer").rejects.toMatchObject({
        code: "DISTER_ERR_SNAPSHOT",
      });
      expect(second.chunkCount, "received chunks").toEqual(1);
      await writeAll(second, chunks.slice(1));
      expect(other.applied(), "applied").toEqual(position);
    },
  );

  check("S2: an invalid chunk ends the transfer and removes its chunks", async (store, make, another) => {
    await store.apply(filling(make));
    const { position, membership, content, chunks } = await outgoingOf(store);
    const other = await another();
    const first = await other.restore(position, membership, content);
    await first.write(chunks[0]!);
    await expect(first.write(chunks[0]!), "a repeated chunk").rejects.toMatchObject({ code: "DISTER_ERR_SNAPSHOT" });
    first.suspend();
    const second = await other.restore(position, membership, content);
    expect(second.chunkCount, "received chunks").toEqual(0);
    second.abort();
  });
});

async function chunksOf(outgoing: OutgoingSnapshot, first: number): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of outgoing.chunksFrom(first)) chunks.push(chunk);
  return chunks;
}

async function outgoingOf(store: Store): Promise<OutgoingSnapshot & { readonly chunks: Uint8Array[] }> {
  const outgoing = await store.outgoing(1);
  const chunks = await chunksOf(outgoing, 0);
  expect(chunks.length, "chunks").toBeGreaterThan(1);
  const { position, membership, content } = outgoing;
  return { position, membership, content, chunksFrom: (first) => outgoing.chunksFrom(first), chunks };
}
