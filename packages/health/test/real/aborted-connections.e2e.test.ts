// MariaDB counts each connection that ends without a login, and blocks an address after 100 of them in a row.

import { createConnection, type RowDataPacket } from "mysql2/promise";
import { expect, onTestFinished, test } from "vitest";
import { probeFor } from "../../src/internal.ts";
import { definedCheck } from "../defined-check.ts";
import { installed, startServer } from "./process.ts";
import { LOGIN, mariadb } from "./recipes.ts";

/** As many checks as ten minutes have at the default interval. */
const CHECK_COUNT = 300;
/** The kernel completes a handshake if this process gets no CPU for 200 ms. */
const PAUSES_MAX = 10;

test.runIf(installed(mariadb) !== undefined && process.platform === "linux")(
  "MariaDB does not count tcp checks as aborted connections",
  async () => {
    const server = await startServer(mariadb);
    onTestFinished(() => server.end());
    const address = { host: "127.0.0.1", port: server.port };
    const probe = probeFor("tcp", definedCheck("tcp", { ...address, timeoutMs: 20_000 }));
    for (let count = 0; count < CHECK_COUNT; count++) expect(await probe()).toMatchObject({ ok: true });

    const connection = await createConnection({ ...address, user: LOGIN.user, password: LOGIN.pass });
    const [[aborted]] = await connection.query<RowDataPacket[]>("show global status like 'Aborted_connects'");
    await connection.end();
    expect(Number(aborted!["Value"])).toBeLessThanOrEqual(PAUSES_MAX);

    await server.kill();
    expect(await probe()).toMatchObject({ failure: "refused" });
  },
);
