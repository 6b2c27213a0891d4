// A node and two services under `dister run`, whose environments contain a plain marker and a sealed marker.

import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { type AddressInfo, createConnection, createServer } from "node:net";
import { delimiter, join } from "node:path";
import { connect } from "@dister/client";
import { shellQuoted } from "@dister/model/text";
import { type Child, reservePort, until, WITHOUT_ROOT } from "@dister/testing/internal";
import { expect } from "vitest";
import { DaemonCluster } from "../../../../apps/daemon/test/daemons.ts";
import { DISTER, start } from "../programs.ts";

/** Short, so that a table that cuts its cells would still show all of it. */
export const PLAIN = "Pl4inM4rk";
export const SEALED = "Se4ledM4rk3r";

/** Replies with its passwords. With `CRASH`, it prints them and throws. */
const PROGRAM = `
const { DB, VAULT, CRASH, PORT, HOST } = process.env;
if (CRASH) {
  console.error({ DB, VAULT }, JSON.stringify({ DB, VAULT }));
  throw new Error("cannot log in with " + DB + " and " + VAULT);
}
require("node:http").createServer((_, response) => response.end(DB + " " + VAULT)).listen(PORT, HOST);`;

/** Environments in ordinary keys: one for each way to recognize an environment. Each gets two versions. */
const OTHER_FORMS = {
  "shop/env": `DB=${PLAIN}1`,
  "forms/.env": `db=${PLAIN}1`,
  "forms/lines": `DB=${PLAIN}1`,
  "forms/json": `{"DB":"${PLAIN}1"}`,
  "forms/broken-json": `{"DB":${PLAIN}1}`,
  "forms/bytes": Buffer.from(`DB=${PLAIN}1\xff`, "latin1"),
  "broken/env": `${PLAIN}\nDB="${PLAIN}1`,
};

/** Whether some output contains a marker: as text, as hex, or at any offset of base64. */
export function contains(output: string | Buffer, marker: string): boolean {
  const encodings = [0, 1, 2].map((skipped) => btoa(marker.slice(skipped)).replace(/.=+$/, ""));
  const hex = Buffer.from(marker).toString("hex");
  return [marker, hex, hex.toUpperCase(), ...encodings].some((text) => output.includes(text));
}

/** Forwards connections to a port, and records each direction of each connection. */
async function startRecorder(port: number) {
  const streams: Buffer[][] = [];
  const server = createServer({ noDelay: true }, (caller) => {
    const node = createConnection({ port, host: "127.0.0.1", noDelay: true });
    for (const [from, to] of [
      [caller, node],
      [node, caller],
    ] as const) {
      const chunks: Buffer[] = [];
      streams.push(chunks);
      from
        .on("data", (chunk: Buffer) => chunks.push(chunk))
        .on("error", () => to.destroy())
        .pipe(to);
    }
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    traffic: () => Buffer.concat(streams.flat()),
  };
}

/** Starts the node. All its files, and those of the commands, are in `directory`. */
export async function startStage() {
  const consul = await reservePort();
  const cluster = new DaemonCluster();
  await cluster.bootstrap(1, () => ({ LogLevel: "debug", Consul: { port: consul.port } }));
  const { directory } = cluster;
  const { url, traffic } = await startRecorder(cluster.slots[0]!.ports.api);
  const { secret } = await connect({ urls: url }).tokens.bootstrap();
  const client = connect({ urls: url, token: secret, timeoutMs: 240_000 });
  mkdirSync(join(directory, "bin"));
  writeFileSync(join(directory, "bin/dister"), `#!/bin/sh\nexec ${DISTER.map(shellQuoted).join(" ")} $FORMAT "$@"`, {
    mode: 0o700,
  });
  writeFileSync(join(directory, "program.cjs"), PROGRAM);
  const env = {
    PLAIN,
    SEALED,
    NODE: process.execPath,
    WITHOUT_ROOT: WITHOUT_ROOT.join(" "),
    CONSUL: `http://127.0.0.1:${consul.port}`,
    DISTER_URL: url,
    DISTER_TOKEN: secret,
    DISTER_KEYPAIR_DIR: join(directory, "keys"),
    STATE_DIRECTORY: join(directory, "state"),
    TMPDIR: directory,
    PATH: join(directory, "bin") + delimiter + process.env["PATH"],
  };
  const children: Child[] = [];
  const shell = (line: string, variables: Record<string, string> = {}): Child => {
    children.push(start(["sh", "-ec", line], { cwd: directory, env: { ...env, ...variables } }));
    return children.at(-1)!;
  };
  /** Stops all processes. The node then writes its database. */
  const stop = async (): Promise<void> => {
    await Promise.all(children.map((child) => child.signal("SIGTERM")));
    await client.close();
    if (cluster.running.length > 0) await cluster.kill(0, "SIGTERM");
  };
  const end = async (): Promise<void> => {
    await stop();
    await cluster.close();
    consul.release();
  };
  return {
    url,
    secret,
    client,
    directory,
    env,
    shell,
    traffic,
    stop,
    end,
    log: () => cluster.slots[0]!.daemon!.output,
  };
}

/** Plants the markers. Afterward `shop` has old versions, and `cart` has a trial that keeps running. Returns the running commands. */
export async function plantMarkers({ client, shell }: Awaited<ReturnType<typeof startStage>>): Promise<Child[]> {
  for (const [key, value] of Object.entries(OTHER_FORMS)) {
    await client.kv.set(key, value);
    await client.kv.set(key, typeof value === "string" ? value.replace("1", "2") : value);
  }
  const setup = shell(`
    for service in shop cart; do
      dister env set $service DB=$PLAIN-old
      dister deploy $service r0
      dister keypair create $service
      printf %s $SEALED | dister env set $service --secret VAULT
      dister env set $service DB=$PLAIN
    done
    dister env set tmp DB=$PLAIN-old`);
  expect((await setup.ended).code, setup.output).toBe(0);
  const runs = ["shop", "cart"].map((name) =>
    shell(`exec dister run ${name} --name vm1 --check-interval 250ms --min-wait 0 -- "$NODE" program.cjs`),
  );
  await Promise.all(runs.map((run) => run.prints(/process 1 .* passes/)));
  for (const name of ["shop", "cart"])
    await until(async () => (await client.services.get(name))?.instances[0]?.state === "passing");
  const trial = shell("exec dister env set cart DB=$PLAIN-trial --soak 1h");
  await trial.prints(/soaking/);
  return [setup, ...runs, trial];
}
