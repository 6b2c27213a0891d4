// Every probe says whether its target answered, because an instance that has answered with an error is no last resort.
import { ManualClock } from "@dister/testing";
import { CHECK_TYPE_NAMES } from "@dister/types/internal";
import { describe, expect, test } from "vitest";
import { type ProbedType, type ProbeSettings, probeFor } from "../src/internal.ts";
import { answering, deadPort, listen } from "./servers.ts";

/** The types that connect to an address. Scripts are tested in custom-probe.test.ts. */
const TYPES = CHECK_TYPE_NAMES.filter((type): type is ProbedType => type !== "ttl" && type !== "custom");

function probe(type: ProbedType, host: string, port: number, settings: ProbeSettings = {}) {
  // A `tcp` check reads nothing unless it uses TLS.
  const target = { host, port: port, url: `http://${host}:${port}/`, user: "u", timeoutMs: 20_000 };
  const check = type === "tcp" ? { ...target, tls: true } : target;
  return probeFor(type, check as Parameters<typeof probeFor>[1], settings)();
}

describe.each(TYPES)("a check of the type %s", (type) => {
  test("has an answer if the connection is refused", async () => {
    expect(await probe(type, "127.0.0.1", await deadPort())).toMatchObject({ answered: true, failure: "refused" });
  });

  test("has an answer if the target closes the connection", async () => {
    const { port } = await listen((socket) => socket.end());
    expect(await probe(type, "127.0.0.1", port)).toMatchObject({ answered: true, failure: "broken" });
  });

  test("has an answer if the target speaks another protocol", async () => {
    const { port } = await listen((socket) => socket.end("SSH-2.0-other\r\n"));
    expect(await probe(type, "127.0.0.1", port)).toMatchObject({ ok: false, answered: true });
  });

  test("has no answer if the target stays silent", async () => {
    const clock = new ManualClock();
    const { port } = await listen(() => clock.advance(20_000));
    expect(await probe(type, "127.0.0.1", port, { clock })).toMatchObject({ answered: false, failure: "timeout" });
  });

  test.each(["ENOTFOUND", "EAI_AGAIN", "EHOSTUNREACH"])("has no answer after %s", async (code) => {
    const lookup = () => Promise.reject(Object.assign(new Error("status 500, ECONNREFUSED"), { code }));
    expect(await probe(type, "db.invalid", 1, { lookup })).toMatchObject({ answered: false, failure: "unreachable" });
  });

  test.each(["127.0.0.1", "db.invalid"])("does not run if this machine may not connect to %s", async (host) => {
    const lookup = async () => [{ address: "127.0.0.1", family: 4 }];
    const result = await probe(type, host, 1, { allow: () => false, lookup });
    expect(result).toMatchObject({ answered: false, failure: "notRun" });
  });

  test("does not run if this machine has no file descriptor left", async () => {
    const lookup = () => Promise.reject(Object.assign(new Error("too many files"), { code: "EMFILE" }));
    expect(await probe(type, "db.invalid", 1, { lookup })).toMatchObject({ answered: false, failure: "notRun" });
  });
});

test.each([
  ["http", "HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n"],
  ["redis", "-LOADING\r\n"],
] as const)("an unhealthy reply to a check of the type %s is a rejection", async (type, reply) => {
  const { port } = await answering(reply);
  expect(await probe(type, "127.0.0.1", port)).toMatchObject({ answered: true, failure: "rejected" });
});
