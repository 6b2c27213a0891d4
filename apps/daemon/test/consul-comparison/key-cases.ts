import type { Recorder } from "./recorder.ts";

const UNKNOWN_SESSION = "00000000-1111-2222-3333-444444444444";

export async function keys(agent: Recorder): Promise<void> {
  await agent.get("kv/?keys", "kv/?recurse", "kv/app/missing", "kv/app/missing?raw", "kv/app/?keys", "kv/app?recurse");
  for (const key of ["app/b", "app/a", "app/db/host", "app/db/port", "app/", "apple", "App/a"]) {
    await agent.send(`PUT kv/${key}`, `value of ${key}`);
  }
  await agent.get("kv/app/a", "kv/app/a?raw", "kv/app", "kv/app/", "kv/APP/A", "kv/app/a?stale", "kv/app/a?consistent");
  await agent.get("kv/app?recurse", "kv/app/?recurse", "kv/?recurse", "kv/app/?recurse=false", "kv/app/a?recurse&raw");
  await agent.get("kv/?keys", "kv/?keys&separator=/", "kv/app/?keys&separator=/", "kv/app?keys&separator=/");
  await agent.get("kv/app/?keys&separator=o", "kv/app/?keys&recurse", "kv/app/a?dc=dc1", "kv/app/a?pretty");
  await agent.get("kv//app/a", "kv/app//a", "kv/app%2Fa", "kv/app/a?token=any", "kv/app/a?unknown=1");

  for (const key of ["with%20space", "gr%C3%BC%C3%9Fe/%E6%97%A5", "a+b", "a%3Fb%23c", "100%25", "k".repeat(1_000)]) {
    await agent.send(`PUT kv/odd/${key}`, "1");
    await agent.get(`kv/odd/${key}`);
  }
  await agent.get("kv/odd/?keys");
  for (const value of ["", '{"a": "<b>"}', "grüße\n", Buffer.of(0, 255, 128), Buffer.alloc(512 * 1_024, "x")]) {
    await agent.send("PUT kv/value", value);
    await agent.get("kv/value", "kv/value?raw");
  }
  for (const flags of ["42", "18446744073709551615", "0"]) {
    await agent.send(`PUT kv/flags?flags=${flags}`, "1");
    await agent.get("kv/flags");
  }

  await agent.send("PUT kv/cas?cas=0", "1");
  await agent.send("PUT kv/cas?cas=0", "2");
  await agent.send("PUT kv/cas", "1");
  await agent.get("kv/cas");
  await agent.readIndex("cas");
  await agent.send("PUT kv/cas?cas=$index", "3");
  await agent.send("PUT kv/cas?cas=$index", "4");
  await agent.send("PUT kv/missing?cas=$index", "5");
  await agent.send("DELETE kv/cas?cas=$index");
  await agent.send("DELETE kv/cas?cas=0");
  await agent.get("kv/cas");
  await agent.readIndex("cas");
  for (const path of ["cas?cas=$index", "missing?cas=$index", "missing", "app/a", "app/db?recurse", "none?recurse"]) {
    await agent.send(`DELETE kv/${path}`);
  }
  await agent.get("kv/app?keys");
  await agent.send("DELETE kv/?recurse");
  await agent.get("kv/?keys");
}

export async function transactions(agent: Recorder): Promise<void> {
  const txn = (...operations: [Verb: string, Key: string, fields?: object][]) =>
    agent.send(
      "PUT txn",
      operations.map(([Verb, Key, fields]) => ({ KV: { Verb, Key, ...fields } })),
    );
  await txn(["set", "t/a", { Value: "MQ==" }], ["set", "t/b", { Value: "Mg==", Flags: 7 }], ["set", "t/c"]);
  await txn(["get", "t/a"], ["get", "t/c"]);
  await txn(["get-tree", "t/"]);
  await txn(["get-tree", "none/"]);
  await txn(["get", "t/none"]);
  await txn(["get-or-empty", "t/none"]);
  await txn(["set", "t/d", { Value: "MQ==" }], ["get", "t/d"], ["delete", "t/d"], ["check-not-exists", "t/d"]);
  await txn(["set", "t/e"], ["check-not-exists", "t/a"], ["get", "t/none"]);
  await agent.get("kv/t/?recurse");
  await agent.readIndex("t/a");
  const Index = "#index";
  await txn(["check-index", "t/a", { Index }]);
  await txn(["cas", "t/a", { Index, Value: "Mw==" }]);
  await txn(["cas", "t/a", { Index, Value: "NA==" }]);
  await txn(["check-index", "t/a", { Index: 1 }]);
  await txn(["check-index", "t/none", { Index: 1 }]);
  await txn(["cas", "t/new", { Index: 0 }]);
  await txn(["delete-cas", "t/a", { Index }]);
  await agent.readIndex("t/a");
  await txn(["delete-cas", "t/a", { Index }]);
  await txn(["delete", "t/none"]);

  await agent.session("first", { LockDelay: "0s" });
  await agent.session("second", { LockDelay: "0s" });
  for (const verb of ["lock", "check-session", "unlock"]) {
    for (const Session of ["$first", "$second"]) await txn([verb, "t/lock", { Session }]);
  }
  await txn(["check-session", "t/none", { Session: "$first" }]);
  await txn(["lock", "t/lock", { Session: UNKNOWN_SESSION }]);
  await txn(["delete-tree", "t/"], ["get-tree", "t/"]);
  await txn();
  await txn(...Array.from({ length: 65 }, (): [string, string] => ["delete", "t/many"]));
  await txn(["sit", "t/a"]);
  await txn(["set", ""]);
  await txn(["set", "t/a", { Value: "no base64" }]);
  await agent.send("PUT txn", [{ Node: { Verb: "get", Node: { Node: "node1" } } }]);
  for (const name of ["first", "second"]) await agent.prepare(`PUT session/destroy/$${name}`);
}

export async function sessions(agent: Recorder): Promise<void> {
  await agent.get("session/list");
  const samples = [
    {},
    { TTL: "3600s", LockDelay: "5s", Behavior: "delete" },
    { TTL: "1h", LockDelay: 2 },
    { LockDelay: 2_000_000_000, Checks: [] },
    { LockDelay: "5m", Checks: ["serfHealth"] },
    { NodeChecks: ["serfHealth"], Node: "node2" },
    { NodeChecks: [] },
    { Node: "node1" },
    { ttl: "0s", behavior: "release" },
  ];
  for (const fields of samples) {
    await agent.session("one", fields);
    await agent.get("session/info/$one");
    await agent.prepare("PUT session/destroy/$one");
  }
  await agent.session("one", { TTL: "3600s" });
  await agent.get("session/list", "session/node/node2", "session/node/node1", "session/node/none");
  for (const id of ["$one", "$one", UNKNOWN_SESSION]) {
    await agent.send(`PUT session/renew/${id}`);
    await agent.send(`PUT session/destroy/${id}`);
    await agent.get(`session/info/${id}`);
  }
  const refused = [
    ...[{ TTL: "5s" }, { TTL: "25h" }, { TTL: "soon" }, { Behavior: "keep" }, { LockDelay: "long" }],
    ...[{ Node: "none" }, { Checks: ["none"] }],
  ];
  for (const fields of refused) await agent.session("refused", fields);
}

export async function locks(agent: Recorder): Promise<void> {
  await agent.session("holder", { LockDelay: "0s" });
  await agent.session("rival", { LockDelay: "60s" });
  await agent.session("deleting", { LockDelay: "0s", Behavior: "delete" });
  const writes = [
    ...["acquire=$holder", "acquire=$holder&flags=1", "acquire=$rival", "release=$rival", "flags=2"],
    ...["release=$holder", "release=$holder", "acquire=$holder", `acquire=${UNKNOWN_SESSION}`, "acquire="],
  ];
  for (const [at, query] of writes.entries()) {
    await agent.send(`PUT kv/lock?${query}`, `value ${at}`);
    await agent.get("kv/lock");
  }
  await agent.send("PUT kv/none?release=$holder");
  await agent.send("DELETE kv/lock");
  await agent.send("PUT kv/lock?acquire=$holder");
  await agent.send("PUT kv/ephemeral?acquire=$deleting");
  await agent.send("PUT session/destroy/$holder");
  await agent.get("kv/lock");
  await agent.send("PUT kv/lock?acquire=$rival");
  await agent.send("PUT session/destroy/$rival");
  await agent.send("PUT kv/lock?acquire=$deleting", "within the delay");
  await agent.send("PUT session/destroy/$deleting");
  await agent.get("kv/lock", "kv/ephemeral");
}

export async function blockingKeys(agent: Recorder): Promise<void> {
  await agent.prepare("PUT kv/w/other", "0");
  await agent.blockUntil("kv/w/a", "PUT kv/w/a", "1");
  await agent.blockUntil("kv/w/a", "PUT kv/w/a", "2");
  await agent.blockUntil("kv/w/?recurse", "PUT kv/w/b", "1");
  await agent.blockUntil("kv/w/?keys", "DELETE kv/w/b");
  await agent.blockAfter("kv/w/a", "PUT kv/w/other", "1");
  await agent.blockAfter("kv/w/a", "PUT kv/w/a", "2");
  await agent.blockAfter("kv/w/a", "PUT kv/w/a?flags=1", "2");
  await agent.blockAfter("kv/w/?recurse", "PUT kv/elsewhere", "1");
  await agent.blockAfter("kv/w/?recurse", "DELETE kv/w/other");
  await agent.blockAfter("kv/w/none", "PUT kv/elsewhere", "2");
  await agent.session("watched", { TTL: "3600s", LockDelay: "0s" });
  await agent.blockUntil("kv/w/a", "PUT kv/w/a?acquire=$watched");
  await agent.blockAfter("session/info/$watched", "PUT session/renew/$watched");
  await agent.blockUntil("kv/w/a", "PUT session/destroy/$watched");
  await agent.session("watched");
  await agent.blockUntil("session/info/$watched", "PUT session/destroy/$watched");
  await agent.blockUntil("kv/w/a", "DELETE kv/w/a");
  await agent.get("kv/elsewhere?index=0", "kv/elsewhere?index=1", "kv/elsewhere?index=99999999999&wait=20ms");
}

export async function wrongRequests(agent: Recorder): Promise<void> {
  const queries = [
    "index=x",
    "index=-1",
    "index=1&wait=x",
    "index=1&wait=5",
    "stale&consistent",
    "max_stale=x",
    "dc=dc2",
  ];
  await agent.get("kv/", "nothing", "kv", "session/info/", "session/info/x", "session/node/", "txn", "session/create");
  await agent.get(...queries.map((query) => `kv/a?${query}`));
  for (const path of ["", "a?flags=x", "a?flags=-1", "a?cas=x", "a?cas=0&acquire=x", "a?acquire=x"]) {
    await agent.send(`PUT kv/${path}`, "1");
  }
  await agent.send(`PUT kv/${"k".repeat(1_025)}`, "1");
  const lines = [
    "DELETE kv/",
    "DELETE kv/a?recurse&cas=1",
    "POST kv/a",
    "OPTIONS kv/a",
    "PUT status/leader",
    "DELETE catalog/nodes",
  ];
  for (const line of [...lines, "PUT session/renew/", "PUT session/destroy/", "PUT session/destroy/x"]) {
    await agent.send(line);
  }
  for (const path of ["txn", "session/create", "agent/service/register", "agent/check/register", "catalog/register"]) {
    for (const body of ["{", "5"]) await agent.send(`PUT ${path}`, body);
  }
}
