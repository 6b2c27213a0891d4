import { type ChangeEvent, entryLogId } from "@dister/types";
import { describe, expect } from "vitest";
import { check, result, someMembership, someService } from "./check.ts";
import { transfer } from "./harness.ts";

describe("keys", () => {
  check("an empty state has no content", async (store) => {
    expect([store.appliedLogId(), store.serviceLogId(), store.kvCount()], "numbers").toEqual([0, 0, 0]);
    expect(store.kv("a"), "a key").toBeUndefined();
    expect(store.service("a"), "a service").toBeUndefined();
    expect(store.outcome("a"), "an outcome").toBeUndefined();
    expect(store.kvPage({ prefix: "", after: "", limit: 10 }), "page").toEqual([]);
    expect(store.services(), "services").toEqual([]);
  });

  check("a key has the indexes of its creation and last write, and the number of writes", async (store, make) => {
    await store.apply([make.set(["a", "1"]), make.empty(), make.set(["a", "2"])]);
    expect(store.kv("a"), "record").toEqual({ key: "a", value: "2", createIndex: 1, modifyIndex: 3, version: 2 });
    await store.apply([make.command({ type: "kvDelete", keys: ["a"] })]);
    expect(store.kv("a"), "a deleted key").toBeUndefined();
    await store.apply([make.set(["a", ""])]);
    expect(store.kv("a"), "new record").toEqual({ key: "a", value: "", createIndex: 5, modifyIndex: 5, version: 1 });
  });

  check("kvSet counts pairs, including equal values, and a repeated key once", async (store, make) => {
    const results = await store.apply([
      make.set(["a", "1"], ["b", "1"]),
      make.set(["a", "1"]),
      make.set(["c", "first"], ["d", "1"], ["c", "last"]),
    ]);
    expect(
      results.map((result) => result!.changed),
      "changed",
    ).toEqual([2, 1, 2]);
    expect(store.kv("a")!.version, "version after writing an equal value").toEqual(2);
    expect(store.kv("c"), "record").toEqual({ key: "c", value: "last", createIndex: 3, modifyIndex: 3, version: 1 });
    expect(store.kvCount(), "count").toEqual(4);
  });

  check("kvDelete counts existing keys, each once", async (store, make) => {
    const results = await store.apply([
      make.set(["a", "1"], ["b", "1"]),
      make.command({ type: "kvDelete", keys: ["a", "missing", "a"] }),
      make.command({ type: "kvDelete", keys: ["a"] }),
    ]);
    expect(
      results.map((result) => result!.changed),
      "changed",
    ).toEqual([2, 1, 0]);
    expect(store.kvCount(), "count").toEqual(1);
  });

  check("X4: names of object properties are ordinary keys", async (store, make) => {
    const names = ["__proto__", "constructor", "hasOwnProperty", "prototype", "toString"];
    await store.apply([make.set(...names.map((name) => [name, `value of ${name}`] as const))]);
    for (const name of names) expect(store.kv(name)?.value, name).toEqual(`value of ${name}`);
    const page = store.kvPage({ prefix: "", after: "", limit: 10 });
    expect(
      page.map((record) => record.key),
      "page",
    ).toEqual(names);
    expect(store.kv("valueOf"), "a missing key").toBeUndefined();
    const requests = await store.apply(names.map((name) => make.command({ type: "kvDelete", keys: [] }, name)));
    for (const [at, name] of names.entries()) expect(store.outcome(name), "outcome").toEqual(requests[at]);
  });

  check("keys are sorted by their UTF-8 bytes", async (store, make) => {
    const ordered = ["A", "a", "a\u0001", "a/1", "ab", "b", "é", "\uE000", "\uFFFF", "\u{10000}", "\u{10FFFF}"];
    await store.apply([make.set(...[...ordered].reverse().map((key) => [key, "1"] as const))]);
    const page = store.kvPage({ prefix: "", after: "", limit: 100 });
    expect(
      page.map((record) => record.key),
      "keys",
    ).toEqual(ordered);
  });

  check("a page has the keys with the prefix after the given key, up to its limit", async (store, make) => {
    const names = ["a", "b", "b/1", "b/2", "b/\u{10FFFF}", "b/\u{10FFFF}x", "b0", "c", "\uFFFF1", "\u{10FFFF}1"];
    await store.apply([make.set(...names.map((key) => [key, "1"] as const))]);
    const page = (prefix: string, after: string, limit: number) =>
      store.kvPage({ prefix, after, limit }).map((record) => record.key);
    expect(page("b/", "", 10), "all keys with a prefix").toEqual(["b/1", "b/2", "b/\u{10FFFF}", "b/\u{10FFFF}x"]);
    expect(page("b/", "", 2), "the first keys with a prefix").toEqual(["b/1", "b/2"]);
    expect(page("b/", "b/2", 10), "the remaining keys with a prefix").toEqual(["b/\u{10FFFF}", "b/\u{10FFFF}x"]);
    expect(page("b/", "a", 1), "starting before the prefix").toEqual(["b/1"]);
    expect(page("b/", "c", 10), "starting after the prefix").toEqual([]);
    expect(page("b/\u{10FFFF}", "", 10), "a prefix that ends with the last code point").toEqual([
      "b/\u{10FFFF}",
      "b/\u{10FFFF}x",
    ]);
    expect(page("\u{10FFFF}", "", 10), "a prefix of only the last code point").toEqual(["\u{10FFFF}1"]);
    expect(page("\uFFFF", "", 10), "a prefix before the surrogate pairs").toEqual(["\uFFFF1"]);
    expect(page("", "b0", 2), "a page without a prefix").toEqual(["c", "\uFFFF1"]);
    expect(page("", "", 0), "an empty page").toEqual([]);
    expect(page("_", "", 10), "a prefix that is a wildcard in SQL").toEqual([]);
    expect(page("%", "", 10), "another SQL wildcard").toEqual([]);
  });

  check("a page ends with the record that reaches its size limit", async (store, make) => {
    await store.apply([make.set(["a", "é1"], ["b", "123"], ["c", "123"], ["d", "123"])]);
    const more = ["", "c", "d"].map((after) => store.kvHasMore({ prefix: "", after }));
    expect([...more, store.kvHasMore({ prefix: "b", after: "b" })], "more keys").toEqual([true, true, false, false]);
    const page = (after: string, bytesMax: number) =>
      store.kvPage({ prefix: "", after, limit: 3, bytesMax }).map((record) => record.key);
    expect(page("", 4), "a record as large as the page").toEqual(["a"]);
    expect(page("", 5), "a record that exceeds the page").toEqual(["a", "b"]);
    expect(page("b", 1), "a record larger than the page").toEqual(["c"]);
    expect(page("", 1_000), "a large page").toEqual(["a", "b", "c"]);
  });

  check("the applied log id is that of the last entry of any kind", async (store, make) => {
    const entries = [make.set(["a", "1"]), make.empty(), make.membership(someMembership(1))];
    for (const entry of entries) {
      await store.apply([entry]);
      expect(store.appliedLogId(), "applied log id").toEqual(entryLogId(entry));
    }
  });

  check("the size of the state follows its keys and services, and is 0 without them", async (store, make) => {
    await store.apply([make.set(["a", "x".repeat(1_000)])]);
    expect(store.stateBytes(), "large value").toBeGreaterThan(1_000);
    await store.apply([make.set(["a", "1"], ["b", "2"])]);
    expect(store.stateBytes(), "small values").toBeLessThan(1_000);
    await store.apply([make.command({ type: "serviceSet", services: [someService("s", [1, 2])] })]);
    await store.apply([make.command({ type: "instanceDelete", instances: [{ service: "s", id: "1" }] })]);
    await store.apply([make.command({ type: "serviceDelete", names: ["s"] })]);
    await store.apply([make.command({ type: "kvDelete", keys: ["a", "b"] })]);
    expect(store.stateBytes(), "nothing").toBe(0);
  });

  check("an outcome is stored under its request id", async (store, make) => {
    const entry = make.command({ type: "kvSet", pairs: [["a", "1"]] }, "my request");
    const [outcome] = await store.apply([entry]);
    expect(outcome, "outcome").toEqual({ logId: entryLogId(entry), changed: 1 });
    expect(store.outcome("my request"), "stored outcome").toEqual(outcome);
  });
});

describe("changes", () => {
  const short = (event: ChangeEvent) => {
    if (event.type === "kv") return [event.logId, event.key, event.record?.value ?? null];
    return event.type === "service"
      ? [event.logId, event.name, event.service && event.instances.map(({ instance }) => instance?.health)]
      : event;
  };

  check("change events are emitted in log order, once each, and only for actual changes", async (store, make) => {
    const events: ChangeEvent[] = [];
    store.onChange((event) => events.push(event));
    const entries = [
      make.set(["b", "1"], ["a", "1"], ["b", "2"]),
      make.command({ type: "kvDelete", keys: ["missing", "a", "a"] }),
      make.empty(),
      make.command({ type: "serviceSet", services: [someService("s", [1, 2])] }),
      make.command({
        type: "serviceStatus",
        changes: ["1", "2"].map((id) => ({ service: "s", id, definedIndex: 4, ...result(1) })),
      }),
      make.command({ type: "serviceDelete", names: ["s", "missing"] }),
      make.command({ type: "kvSet", pairs: [["a", "repeated"]] }, "r1"),
    ];
    await store.apply(entries);
    const id = entries.map(entryLogId);
    expect(events.map(short), "events").toEqual([
      [id[0], "b", "2"],
      [id[0], "a", "1"],
      [id[1], "a", null],
      [id[3], "s", ["unknown", "unknown"]],
      [id[4], "s", ["passing", "passing"]],
      [id[5], "s", null],
    ]);
    expect(events[0], "a complete event").toEqual({
      type: "kv",
      logId: id[0],
      key: "b",
      record: { key: "b", value: "2", createIndex: 1, modifyIndex: 1, version: 1 },
      previous: null,
    });
  });

  check("a change is readable when its event is emitted", async (store, make) => {
    const seen: unknown[] = [];
    store.onChange((event) => {
      if (event.type === "kv") seen.push([store.kv(event.key)?.value, store.applied().index]);
    });
    await store.apply([make.set(["a", "1"]), make.set(["b", "1"])]);
    expect(seen, "values in the listener").toEqual([
      ["1", 2],
      ["1", 2],
    ]);
  });

  check(
    "a listener that throws does not affect others, and an unsubscribed one gets no events",
    async (store, make) => {
      const received: string[] = [];
      store.onChange(() => {
        throw new Error("error in a listener");
      });
      const stop = store.onChange(() => received.push("unsubscribed"));
      store.onChange(() => received.push("subscribed"));
      await store.apply([make.set(["a", "1"])]);
      stop();
      stop();
      await store.apply([make.set(["a", "2"])]);
      expect(received, "events").toEqual(["unsubscribed", "subscribed", "subscribed"]);
    },
  );

  check("a listener that applies entries does not change the order of events for others", async (store, make) => {
    const received: string[] = [];
    let more: Promise<unknown> | undefined;
    store.onChange(() => {
      more ??= store.apply([make.set(["second", "1"])]);
    });
    store.onChange((event) => received.push(event.type === "kv" ? event.key : "?"));
    await store.apply([make.set(["first", "1"], ["first too", "1"])]);
    await more;
    expect(received, "events").toEqual(["first", "first too", "second"]);
  });
});

describe("history", () => {
  check("changesSince returns complete entries, up to the applied log id", async (store, make) => {
    const entries = [make.set(["a", "1"], ["b", "1"]), make.set(["c", "1"]), make.empty(), make.set(["d", "1"])];
    await store.apply(entries);
    const id = entries.map(entryLogId);
    const keysOf = (from: number, limit: number): unknown => {
      const changes = store.changesSince(from, limit);
      if (changes.compacted) return "compacted";
      return [changes.events.map((event) => (event.type === "kv" ? event.key : "?")), changes.throughLogId];
    };
    expect(keysOf(0, 10), "all").toEqual([["a", "b", "c", "d"], id[3]]);
    expect(keysOf(0, 1), "an entry is not split").toEqual([["a", "b"], id[0]]);
    expect(keysOf(0, 2), "an entry is not started").toEqual([["a", "b"], id[0]]);
    expect(keysOf(id[0]!, 1), "the next").toEqual([["c"], id[1]]);
    expect(keysOf(id[1]!, 1), "the last").toEqual([["d"], id[3]]);
    expect(keysOf(id[3]!, 1), "nothing").toEqual([[], id[3]]);
    expect(keysOf(id[3]! + 70_000, 1), "a future log id").toEqual([[], id[3]! + 70_000]);
  });

  check("a restored snapshot notifies reset listeners, and the history before it is compacted", async (store, make) => {
    await store.apply([make.set(["a", "1"]), make.set(["b", "1"])]);
    const before = store.changesSince(0, 10);
    expect(before, "changes before the restore").toMatchObject({ compacted: false, events: { length: 2 } });
    const received: number[] = [];
    store.onReset(() => {
      throw new Error("error in a listener");
    });
    const stop = store.onReset((logId) => received.push(logId));
    await transfer(store, store);
    const logId = store.appliedLogId();
    expect(received, "reset events").toEqual([logId]);
    expect(store.changesSince(0, 10), "before the restore").toEqual({ compacted: true, oldestLogId: logId });
    expect(store.changesSince(logId, 10), "since the restore").toEqual({
      compacted: false,
      events: [],
      throughLogId: logId,
    });
    stop();
  });
});

check("services are found by their names in lower case, also after a snapshot", async (store, make, create) => {
  const services = ["web", "Web", "WEB", "db"].map((name) => ({ name, instances: [] }));
  await store.apply([make.command({ type: "serviceSet", services })]);
  await store.apply([make.command({ type: "serviceDelete", names: ["Web", "db"] })]);
  const copy = await create();
  await transfer(store, copy);
  for (const one of [store, copy]) {
    const found = ["web", "WEB", "db"].map((name) => one.servicesNamed(name).map((service) => service.name));
    expect(found).toEqual([["WEB", "web"], [], []]);
  }
});
