import { connect, type Socket } from "node:net";
import { createSecureContext } from "node:tls";
import { until } from "@dister/testing/internal";
import type { Check } from "@dister/types/internal";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { ProbeResult } from "../../src/index.ts";
import { type ProbedType, type ProbeSettings, probeFor } from "../../src/internal.ts";
import { CERTIFICATE } from "../certificate.ts";
import { definedCheck } from "../defined-check.ts";
import { listen } from "../servers.ts";
import { installed, type RealServer, type Recipe, startServer } from "./process.ts";
import { LOGIN, mariadb, nginx, postgres, redis } from "./recipes.ts";

const WRONG = "wr0ng";

function probe(type: ProbedType, fields: Record<string, unknown>, settings?: ProbeSettings): Promise<ProbeResult> {
  const node: Check = definedCheck(type, { timeoutMs: 20_000, ...fields });
  return probeFor(type, node, settings)();
}

/** A proxy that delivers the replies of a server byte by byte. */
function slowProxy(port: number) {
  return listen((socket: Socket) => {
    const onward = connect(port, "127.0.0.1");
    onward.on("error", () => socket.destroy());
    socket.on("error", () => {});
    socket.on("close", () => onward.destroy());
    socket.pipe(onward);
    const drip = async (): Promise<void> => {
      for await (const chunk of onward as AsyncIterable<Buffer>) {
        for (const byte of chunk)
          await new Promise((resolve) => socket.write(Buffer.of(byte), () => setImmediate(resolve)));
      }
      socket.end();
    };
    drip().catch(() => socket.destroy());
  });
}

interface Kind {
  readonly type: ProbedType;
  readonly name: string;
  readonly recipe: Recipe;
  readonly fields: (port: number) => Record<string, unknown>;
  readonly good: string;
  readonly wrong: readonly (readonly [what: string, fields: Record<string, unknown>, output: string])[];
}

const host = "127.0.0.1";
const kinds: Kind[] = [
  {
    type: "mysql",
    name: "MariaDB",
    recipe: mariadb,
    fields: (port) => ({ host, port, ...LOGIN }),
    good: "select 1 succeeded",
    wrong: [
      ["a wrong password", { pass: WRONG }, "ER_ACCESS_DENIED_ERROR"],
      ["no password", { pass: "" }, "ER_ACCESS_DENIED_ERROR"],
      ["an unknown user", { user: "s3cret" }, "ER_ACCESS_DENIED_ERROR"],
      ["an unknown database", { database: "s3cret" }, "ER_DBACCESS_DENIED_ERROR"],
    ],
  },
  {
    type: "pgsql",
    name: "PostgreSQL",
    recipe: postgres,
    fields: (port) => ({ host, port, ...LOGIN }),
    good: "select 1 succeeded",
    wrong: [
      ["a wrong password", { pass: WRONG }, "SQLSTATE 28P01"],
      ["no password", { pass: "" }, "login refused or invalid reply"],
      ["an unknown user", { user: "s3cret" }, "SQLSTATE 28P01"],
      ["an unknown database", { database: "s3cret" }, "SQLSTATE 3D000"],
    ],
  },
  {
    type: "redis",
    name: "Redis",
    recipe: redis,
    fields: (port) => ({ host, port, user: LOGIN.user, pass: LOGIN.pass }),
    good: "PONG",
    wrong: [
      ["a wrong password", { pass: WRONG }, "error WRONGPASS"],
      ["no password", { pass: "" }, "error WRONGPASS"],
      ["no login", { user: "", pass: "" }, "error NOAUTH"],
      ["an unknown user", { user: "s3cret" }, "error WRONGPASS"],
    ],
  },
  {
    type: "http",
    name: "nginx",
    recipe: nginx,
    fields: (port) => ({ url: `http://${host}:${port}/fine`, contains: "is well" }),
    good: "status 200",
    wrong: [
      ["another text", { contains: "s3cret" }, "status 200, the body lacks the expected text"],
      ["another status", { expect: "201-299" }, "status 200"],
    ],
  },
];

// Tests of missing servers are reported as skipped.
describe.each(kinds)("$type against a real $name", ({ type, recipe, fields, good, wrong }) => {
  describe.skipIf(installed(recipe) === undefined)("if installed", () => {
    let server: RealServer;
    beforeAll(async () => {
      server = await startServer(recipe);
    });
    afterAll(() => server?.end());

    test("a running server is up", async () => {
      expect(await probe(type, fields(server.port))).toMatchObject({ ok: true, output: good });
    });

    test.each(wrong)("%s fails with a reason that does not repeat it", async (_what, other, output) => {
      expect(await probe(type, { ...fields(server.port), ...other })).toMatchObject({ ok: false, output });
    });

    test.runIf(["mysql", "pgsql"].includes(type))("a server with TLS is up if its certificate is trusted", async () => {
      const secureContext = createSecureContext({ ca: CERTIFICATE });
      const secure = { ...fields(server.port), tls: true };
      expect(await probe(type, secure, { secureContext })).toMatchObject({ ok: true, output: good });
      expect(await probe(type, secure)).toMatchObject({ ok: false, output: "DEPTH_ZERO_SELF_SIGNED_CERT" });
    });

    test("a slow server is up if it responds in time", async () => {
      const proxy = await slowProxy(server.port);
      expect(await probe(type, { ...fields(proxy.port) })).toMatchObject({ ok: true, output: good });
      await until(() => proxy.sockets.every((socket) => socket.closed));
    });

    test("a check of a paused server times out, and the resumed server is up", async () => {
      server.pause();
      const output = "timed out after 150 ms";
      expect(await probe(type, { ...fields(server.port), timeoutMs: 150 })).toMatchObject({ ok: false, output });
      server.resume();
      expect(await probe(type, fields(server.port))).toMatchObject({ ok: true });
    });

    test("a killed server is down, and up after a restart", async () => {
      await server.kill();
      expect(await probe(type, fields(server.port))).toMatchObject({ ok: false, output: "connect ECONNREFUSED" });
      await server.restart();
      expect(await probe(type, fields(server.port))).toMatchObject({ ok: true });
    });

    test("checks leave no connections open", async () => {
      const before = process.getActiveResourcesInfo().filter((kind) => kind === "TCPSocketWrap").length;
      for (let n = 0; n < 5; n++) await probe(type, fields(server.port));
      const left = () => process.getActiveResourcesInfo().filter((kind) => kind === "TCPSocketWrap").length;
      await until(() => left() <= before);
    });
  });
});
