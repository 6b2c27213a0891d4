import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { ProbeResult } from "../../src/index.ts";
import { probeFor } from "../../src/internal.ts";
import { definedCheck } from "../defined-check.ts";
import { installed, type RealServer, startServer } from "./process.ts";
import { LOGIN, pgbouncer, postgres } from "./recipes.ts";

const isThere = [postgres, pgbouncer(0)].every((recipe) => installed(recipe) !== undefined);

function probe(port: number, fields: object = {}): Promise<ProbeResult> {
  const check = definedCheck("pgsql", { host: "127.0.0.1", port, ...LOGIN, timeoutMs: 20_000, ...fields });
  return probeFor("pgsql", check)();
}

describe("pgsql through a real PgBouncer", () => {
  describe.skipIf(!isThere)("if installed", () => {
    let database: RealServer;
    let pool: RealServer;
    beforeAll(async () => {
      database = await startServer(postgres);
      pool = await startServer(pgbouncer(database.port));
    });
    afterAll(async () => {
      await pool?.end();
      await database?.end();
    });

    test("a pgsql check through PgBouncer succeeds", async () => {
      expect(await probe(pool.port)).toMatchObject({ ok: true, output: "select 1 succeeded" });
    });

    test("a pgsql check through PgBouncer fails with a wrong password", async () => {
      expect(await probe(pool.port, { pass: "wr0ng" })).toMatchObject({ ok: false });
    });

    test("a pgsql check through PgBouncer fails while the database is down", async () => {
      await database.kill();
      expect(await probe(pool.port)).toMatchObject({ ok: false });
      await database.restart();
      let result: ProbeResult;
      // PgBouncer waits a moment before it connects to the database again.
      do result = await probe(pool.port);
      while (!result.ok);
    });
  });
});
