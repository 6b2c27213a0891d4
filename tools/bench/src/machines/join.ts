// Joins a machine with the same calls as `dister join`, and writes the same files, without a process for each machine.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type ConfigInput, isDisterError } from "@dister/types";
import {
  createKey,
  fetchAuthority,
  newNodeToken,
  parseJoinToken,
  requestCertificate,
  useInvitation,
} from "../../../../packages/certificates/src/index.ts";
import { type MachinePlan, PORTS } from "./plan.ts";

/** The CA of each fingerprint. Fetching it only once spares every further machine a TLS handshake. */
const authorities = new Map<string, Promise<string>>();

export async function joinMachine(plan: MachinePlan, joinToken: string): Promise<void> {
  const { name, address, directory } = plan;
  const { servers: invited, authority, secret: invitation } = parseJoinToken(joinToken);
  const fetched = authorities.getOrInsertComputed(authority, () => fetchAuthority({ servers: invited }, authority));
  const issuers = { servers: invited, ca: await fetched };
  const token = newNodeToken();
  const key = createKey();
  await useInvitation(issuers, invitation, { name, role: "client", secret: token }).catch((error) => {
    // A server that did not answer in time may have added the token, which the next server then finds.
    if (!isDisterError(error, "DISTER_ERR_CONFLICT")) throw error;
  });
  const { group, servers, cert, ca, secrets } = await requestCertificate(issuers, { token, key });

  mkdirSync(directory);
  const write = (file: string, text: string): string => {
    writeFileSync(join(directory, file), text, { mode: 0o600 });
    return join(directory, file);
  };
  const config: ConfigInput = {
    Group: group,
    Name: name,
    Role: "client",
    Ip: address,
    ClientSecretFile: write("client-secret", secrets!.ClientSecret.join("\n")),
    Peers: servers.map(({ host, raft }) => `${host}:${raft}`),
    SavePath: join(directory, "data"),
    Agent: { tokenFile: write("node.token", token) },
    Tls: {
      cert: write("node.pem", cert),
      key: write("node-key.pem", key),
      ca: write("ca.pem", ca),
      issuers: servers.map(({ host, api }) => `${host}:${api}`),
    },
    // Unlike real machines, these share their ports unless each listens only on its own address.
    Listen: address,
    Ports: { raft: PORTS.raft, repl: PORTS.repl, api: PORTS.api },
    Api: { host: address },
    ...(plan.usesDns && { Dns: { host: address, port: PORTS.dns } }),
    ...((plan.hasSession || plan.asked.length === 0) && { Consul: { host: address, port: PORTS.consul } }),
  };
  write("dister.json", JSON.stringify(config));
}

export function configOf({ directory }: MachinePlan): ConfigInput {
  return JSON.parse(readFileSync(join(directory, "dister.json"), "utf8"));
}

/** The token of the machine's programs. */
export function tokenOf({ tokenFile }: MachinePlan): string {
  return readFileSync(tokenFile, "utf8");
}
