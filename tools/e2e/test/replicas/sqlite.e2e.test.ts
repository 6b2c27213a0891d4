// The example of a replicated SQLite, as separate processes on different addresses.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isLocalAddress, reservePorts, until } from "@dister/testing/internal";
import { expect, onTestFinished, test } from "vitest";
import { EXAMPLES, start } from "../programs.ts";

async function machineAt(host: string) {
  const [port, http] = await reservePorts(2);
  const directory = mkdtempSync(join(tmpdir(), "dister-sqlite-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const address = `${host}:${port}`;
  const program = [process.execPath, join(EXAMPLES, "replicated-sqlite/server.mjs")];
  return {
    address,
    async start(...more: string[]) {
      const child = start([...program, `--address=${address}`, `--http=${http}`, `--directory=${directory}`, ...more]);
      onTestFinished(async () => void (await child.signal("SIGKILL")));
      await child.prints(/listening on/);
      return child;
    },
    async ask(path: string, body: object, method = "POST"): Promise<unknown> {
      return (await fetch(`http://127.0.0.1:${http}${path}`, { method, body: JSON.stringify(body) })).json();
    },
  };
}

test.runIf(await isLocalAddress("127.0.0.2"))(
  "no row is lost or doubled while every member is killed and then replaced",
  async () => {
    const machines = await Promise.all([2, 3, 4, 5, 6, 7].map((last) => machineAt(`127.0.0.${last}`)));
    const members = machines.splice(0, 3);
    const bootstrap = `--bootstrap=${members.map(({ address }) => address).join()}`;
    const initialMembers = await Promise.all(members.map((member) => member.start(bootstrap)));
    await members[0]!.ask("/execute", { sql: "CREATE TABLE numbers (n INTEGER)" });
    for (const value of ["random()", "CURRENT_TIMESTAMP"]) {
      const refusal = await members[1]!.ask("/execute", { sql: `INSERT INTO numbers VALUES (${value})` });
      expect(refusal).toEqual({ error: expect.stringContaining("would differ") });
    }

    const rows: { n: number }[] = [];
    const failures: unknown[] = [];
    /** Writes at all members but the oldest, until the work has ended. */
    async function writeDuring(work: () => Promise<unknown>): Promise<void> {
      let isDone = false;
      const writes = until(async () => {
        const n = rows.length;
        const insert = { sql: "INSERT INTO numbers VALUES (?)", params: [n] };
        const reply = await members[1 + (n % 2)]!.ask("/execute", insert);
        if (JSON.stringify(reply) === '{"changes":1}') rows.push({ n });
        else failures.push(reply);
        return isDone;
      });
      await work().finally(() => {
        isDone = true;
      });
      await writes;
    }
    await writeDuring(() => until(() => rows.length > 60));

    for (const [at, next] of machines.entries()) {
      const old = members[0]!;
      await writeDuring(async () => {
        await initialMembers[at]!.signal("SIGKILL");
        const [restarted, added] = await Promise.all([old.start(bootstrap), next.start()]);
        const doubles = { sql: "SELECT n FROM numbers GROUP BY n HAVING count(*) > 1" };
        expect(await old.ask("/query", doubles)).toEqual([]);
        expect(await old.ask("/members", { address: next.address })).toEqual({});
        await added.prints(/snapshot received/);
        expect(await next.ask("/members", { address: old.address }, "DELETE")).toEqual({});
        await restarted.signal("SIGKILL");
      });
      members.shift();
      members.push(next);
    }
    expect(failures).toEqual([]);
    for (const member of members) expect(await member.ask("/query", { sql: "SELECT n FROM numbers" })).toEqual(rows);
  },
);
