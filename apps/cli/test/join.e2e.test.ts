import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { createServer } from "node:tls";
import { createKey, formatJoinToken, parseJoinToken, publicKeyOf, requestCertificate } from "@dister/certificates";
import { firstAuthority, issueCredentials } from "@dister/certificates/signing";
import { until } from "@dister/testing/internal";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { Site, type TestMachine } from "./machines.ts";

const site = new Site();
afterAll(() => site.close());
const [one, two, three, agent] = await site.bootstrap().catch(async (error: unknown) => {
  await site.close();
  throw error;
});

const SERVERS = "data/certificates/servers.json";
const apiOf = ({ url }: TestMachine): string => new URL(url).host;
const caOf = (machine: TestMachine): string => machine.read("data/certificates/ca.pem");
const certificateFor = (machine: TestMachine, token = machine.read("node.token")) =>
  requestCertificate({ servers: [apiOf(one)], ca: caOf(one) }, { token, key: createKey() });

/** Returns a server with these files, and what it has received. */
async function impostor(files: { cert: string; key: string }) {
  const received: Buffer[] = [];
  const server = createServer(files, (socket) =>
    socket.on("data", (data: Buffer) => received.push(data)).on("error", () => {}),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, received };
}

describe("a cluster of four lines", () => {
  test("works at every node, only with a token, and shows the end of each certificate", async () => {
    await site.expectWorking(one, two, three, agent);
    for (const machine of [one, agent]) {
      expect((await site.dister(["kv", "get", "one", "--api", machine.url])).err).toContain("token");
      expect((await site.admin(machine, "status")).out).toMatch(/^cert +valid until \S+ \(89 days left\)$/m);
    }
  });

  test("keeps its secrets from other users, and from client nodes", () => {
    const secrets = ["secret", "client-secret", "node.token", "data/certificates/node-key.pem"];
    for (const file of [...secrets, "root.token"]) expect(statSync(join(one.dir, file)).mode & 0o77, file).toBe(0);
    for (const file of secrets) expect(statSync(join(two.dir, file)).mode & 0o77, file).toBe(0);
    for (const file of ["secret", "data/certificates/authority.json"]) expect(agent.has(file), file).toBe(false);
    expect(two.read("data/certificates/authority.json")).toContain("ENCRYPTED PRIVATE KEY");
  });

  test("has the address of a server in its certificate, for applications", async () => {
    await until(() => two.certificate.checkIP(two.address));
  });

  test("is not changed by repeating the lines", async () => {
    const files = () => [one, two, agent].map((machine) => machine.read("dister.json") + machine.read("node.token"));
    const before = files();
    for (const machine of [one, two, agent]) {
      const { code, out, err } = await machine.start();
      expect(out).not.toContain("dister_join_");
      expect({ code, err }).toEqual({ code: 0, err: expect.not.stringMatching(/wrote|started/) });
    }
    expect(files()).toEqual(before);
  });
});

test("a repeated line that asks for another node is refused", async () => {
  const token = await site.invite(one);
  expect((await agent.setUp("join", token)).err).toContain('has a node with Role "client", not "server"');
  expect((await two.setUp("join", token, "--name", "other")).err).toContain('has a node with Name "two"');
  expect((await one.setUp("init", "--group", "other")).err).toContain("has a node with Group");
});

test("the client node starts without the one server that it knew at its join", async () => {
  await until(() => agent.has(SERVERS) && JSON.parse(agent.read(SERVERS)).length === 3);
  const config = { ...JSON.parse(agent.read("dister.json")), Peers: ["127.0.0.1:1"] };
  writeFileSync(
    join(agent.dir, "dister.json"),
    JSON.stringify({ ...config, Tls: { ...config.Tls, issuers: config.Peers } }),
  );
  await agent.stop();
  rmSync(join(agent.dir, "data/certificates/node.pem"));
  expect(await agent.start()).toMatchObject({ code: 0 });
  await site.expectWorking(agent);
});

describe("a join fails with", () => {
  const intruder = site.add("intruder");
  const expectRefusal = async (message: string, ...command: string[]): Promise<void> => {
    expect(await intruder.setUp("join", ...command)).toMatchObject({ err: expect.stringContaining(message) });
    for (const file of ["secret", "client-secret", "dister.json"]) expect(intruder.has(file), file).toBe(false);
  };

  test("a token that was stolen and used, whose thief can be found and removed", async () => {
    const token = await site.invite(one, "--role", "client");
    const thief = site.add("thief");
    const { code, err } = await thief.setUp("join", token);
    expect(code, err).toBe(0);
    await expectRefusal("has expired, was revoked, or was already used", token);
    expect((await site.admin(one, "token", "ls")).out).toContain("node:thief");
    await certificateFor(thief);
    expect((await site.admin(agent, "node", "rm", "thief")).code).toBe(0);
    await expect(certificateFor(thief)).rejects.toMatchObject({ code: "DISTER_ERR_TOKEN" });
    expect((await thief.start()).err).toContain("thief was removed from its cluster");
    await thief.stop();
  });

  test("an expired token", async () => {
    const { data } = JSON.parse((await site.admin(one, "invite", "--ttl", "1s", "--json")).out);
    await until(() => Date.now() > Date.parse(data.expires));
    await expectRefusal("has expired", data.token);
  });

  test("the token of a client node for a server, also if its text is changed", async () => {
    const token = await site.invite(one, "--role", "client");
    await expectRefusal("is for a client, not for a server", token, "--role", "server");
    await expectRefusal(
      "is for a client, not for a server",
      formatJoinToken({ ...parseJoinToken(token), role: "server" }),
    );
  });

  test("the name of another node", async () => {
    const token = await site.invite(one, "--role", "client");
    await expectRefusal("has the name two: choose another name", token, "--name", "two");
    await expectRefusal("a node has the name agent", token, "--name", "agent");
  });

  test("a server of another CA, of a copy of the CA's certificate, or a client node; none gets a byte", async () => {
    const signer = { group: "default.group.dister", secrets: ["other"], wallMs: Date.now() };
    const key = createKey();
    const node = { name: "one", client: false, hosts: ["127.0.0.1"], publicKey: publicKeyOf(key) };
    const { cert } = await issueCredentials(await firstAuthority(signer), signer, node);
    const own = { cert: agent.read("data/certificates/node.pem"), key: agent.read("data/certificates/node-key.pem") };
    const token = parseJoinToken(await site.invite(one));
    for (const files of [{ cert, key }, { cert: new X509Certificate(cert).toString() + caOf(one), key }, own]) {
      const { address, received } = await impostor(files);
      await expectRefusal("no server of the cluster has answered", formatJoinToken({ ...token, servers: [address] }));
      expect(received).toEqual([]);
    }
  });

  test("an address that this machine does not have", async () => {
    await expectRefusal("is not an address of this machine", await site.invite(one), "--address", "other.invalid");
  });

  test.each([
    ["client", agent],
    ["monitor", two],
    ["server", two],
  ])("ports that are in use where a %s listens, before the token is used", async (role, other) => {
    const { hostname, port } = new URL(other.url);
    const machine = site.add(`crowded-${role}`);
    const token = await site.invite(one, "--role", role);
    const { err } = await machine.setUp("join", token, "--address", two.address, "--base-port", port);
    expect(err).toContain(`cannot listen on ${hostname}:${port} (EADDRINUSE)`);
    expect((await site.admin(one, "token", "ls")).out).not.toContain(`node:${machine.name}`);
  });

  test("a truncated token", async () => {
    await expectRefusal("the join token is incomplete or was changed", (await site.invite(one)).slice(0, -4));
  });
});

test("an invitation, and the token of an application, get no certificate", async () => {
  for (const token of [parseJoinToken(await site.invite(one)).secret, one.read("root.token")]) {
    await expect(certificateFor(one, token)).rejects.toMatchObject({ code: "DISTER_ERR_DENIED" });
  }
});

test("a join that dies after it has used its token is completed by the same line", async () => {
  const late = site.add("late");
  const token = await site.invite(one, "--role", "monitor");
  const obstacle = join(late.dir, "client-secret");
  mkdirSync(obstacle, { recursive: true });
  expect((await late.setUp("join", token)).err).toContain("client-secret");
  expect((await site.admin(one, "token", "ls")).out).toContain("node:late");
  rmSync(obstacle, { recursive: true });
  expect((await late.setUp("join", token)).out).toBe("late has joined as a monitor\n");

  expect((await site.admin(one, "node", "rm", "late")).code).toBe(0);
  await expect(certificateFor(late)).rejects.toMatchObject({ code: "DISTER_ERR_TOKEN" });
  await late.stop();
});

test("the secret and the CA are replaced as the guide describes, also for nodes that are off", async () => {
  const oldCa = caOf(one);
  const oldSecret = one.read("secret");
  const newSecret = "a new and long secret";
  const restartWith = async (...secrets: readonly string[]): Promise<void> => {
    for (const server of [one, two, three]) {
      await server.stop("SIGTERM");
      writeFileSync(join(server.dir, "secret"), secrets.join("\n"));
      expect(await server.start(), server.name).toMatchObject({ code: 0 });
    }
  };
  await restartWith(oldSecret, newSecret);
  await restartWith(newSecret, oldSecret);

  await Promise.all([three.stop(), agent.stop()]);
  const newCa = (await site.admin(one, "cert", "rotate")).out.trim();
  expect(newCa).not.toBe(oldCa);
  await until(() => caOf(one) === newCa && caOf(two) === newCa);
  for (const machine of [three, agent]) {
    expect(await machine.start(), machine.name).toMatchObject({ code: 0 });
    await until(() => caOf(machine) === newCa);
  }

  await restartWith(newSecret);
  const { cert } = await certificateFor(agent);
  expect(new X509Certificate(cert).verify(new X509Certificate(newCa).publicKey)).toBe(true);
  await site.expectWorking(one, two, three, agent);
});

test("a backup and the secrets bring the cluster back on a new machine, with its CA", async () => {
  const backup = join(site.directory, "last.backup");
  expect(await site.admin(one, "snapshot", "save", backup)).toMatchObject({ code: 0 });
  expect(readFileSync(backup, "latin1")).not.toContain("BEGIN PRIVATE KEY");
  await Promise.all(site.machines.map((machine) => machine.stop()));

  const next = site.add("next");
  mkdirSync(next.dir);
  for (const file of ["secret", "client-secret"]) writeFileSync(join(next.dir, file), one.read(file), { mode: 0o600 });
  expect(await next.setUp("init")).toMatchObject({ code: 0 });
  await next.stop("SIGTERM");
  const config = ["--cfg", join(next.dir, "dister.json")];
  expect(await site.dister(["node", "reset", "--yes", ...config])).toMatchObject({ code: 0 });
  expect(await site.dister(["snapshot", "restore", backup, ...config])).toMatchObject({ code: 0 });
  writeFileSync(join(next.dir, "root.token"), one.read("root.token"));
  const { code, out, err } = await next.setUp("init");
  expect(code, err).toBe(0);
  expect(caOf(next), err).toBe(caOf(one));
  expect(await site.add("last").setUp("join", /dister_join_\S+/.exec(out)![0])).toMatchObject({ code: 0 });
  expect((await site.admin(next, "kv", "get", "agent")).out).toBe("1\n");
});
