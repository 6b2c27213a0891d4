import { createPrivateKey, X509Certificate } from "node:crypto";
import { hostname } from "node:os";
import { join } from "node:path";
import { createKey, publicKeyOf, replaceFile } from "@dister/certificates";
import {
  type CertificateAndKey,
  createAuthority,
  importSigningKey,
  type Lifetime,
  lifetimeOf,
  signNodeCertificate,
} from "@dister/certificates/signing";
import { DisterError } from "@dister/types";
import { exists, readText, writeNew } from "../files/files.ts";
import type { Reply } from "../terminal/output.ts";

/** Options of `cert create`. */
export interface CreateOptions {
  readonly group: string;
  /** Name of the node; without it, only the CA is created. */
  readonly node?: string;
  readonly host: readonly string[];
  /** Create a certificate for a client node. */
  readonly client?: boolean;
  readonly days: number;
  readonly dir: string;
  /** Replace the existing files of the node. */
  readonly renew?: boolean;
}

interface Paths {
  readonly cert: string;
  readonly key: string;
}

const DAY_MS = 86_400_000;
const AUTHORITY_DAYS = 3_650;

/**
 * Creates the certificate of a node, and the CA if the folder has none.
 * @param nowMs - wall clock.
 */
export async function createCertificates(options: CreateOptions, nowMs: number): Promise<Reply> {
  const { dir, node } = options;
  const ca = pathsOf(dir, "ca");
  if (node === undefined) return caReply(dir, ca, await ensureAuthority(options, ca, nowMs));
  const paths = pathsOf(dir, node);
  const taken = [paths.cert, paths.key].find(exists);
  if (taken !== undefined && options.renew !== true) {
    throw invalid(`${taken} exists: use --renew to replace it`);
  }
  const authority = await ensureAuthority(options, ca, nowMs);
  const lifetime = lifetimeOf(options.days, nowMs);
  const caEnds = new Date(new X509Certificate(authority.pair.cert).validTo);
  if (lifetime.to > caEnds) {
    const days = Math.max(0, Math.floor((caEnds.getTime() - nowMs) / DAY_MS));
    throw invalid(
      `invalid --days: got ${options.days}, expected at most ${days}, because ${ca.cert} expires on ${dateOf(caEnds)}`,
    );
  }
  const { group, host: hosts, client = false } = options;
  const key = createKey();
  const publicKey = publicKeyOf(key);
  const cert = await signNodeCertificate(authority.pair, { name: node, group, hosts, client, publicKey, lifetime });
  // The key first: a node that reads the files in between finds a mismatched pair and retries.
  await replaceFile(paths.key, key, 0o600);
  await replaceFile(paths.cert, cert, 0o644);
  return nodeReply({ ...options, node }, { ca, paths, lifetime, newCa: authority.isNew });
}

interface Authority {
  readonly pair: CertificateAndKey;
  readonly isNew: boolean;
}

async function ensureAuthority({ group }: CreateOptions, paths: Paths, nowMs: number): Promise<Authority> {
  const [hasCert, hasKey] = [exists(paths.cert), exists(paths.key)];
  if (hasCert && hasKey) return { pair: await readAuthority(paths), isNew: false };
  if (hasCert || hasKey) {
    const [there, missing] = hasCert ? [paths.cert, paths.key] : [paths.key, paths.cert];
    throw invalid(`${there} exists without ${missing}: copy it to this folder, or use --dir for another one`);
  }
  const pair = await createAuthority(`dister CA of ${group}`, lifetimeOf(AUTHORITY_DAYS, nowMs));
  writeNew(paths.key, pair.key, 0o600);
  writeNew(paths.cert, pair.cert, 0o644);
  return { pair, isNew: true };
}

async function readAuthority(paths: Paths): Promise<CertificateAndKey> {
  const pair = { cert: readText(paths.cert), key: readText(paths.key) };
  let usable: boolean;
  try {
    const certificate = new X509Certificate(pair.cert);
    usable = certificate.ca && certificate.checkPrivateKey(createPrivateKey(pair.key));
    await importSigningKey(pair.key);
  } catch {
    usable = false;
  }
  if (!usable) throw invalid(`${paths.cert} and ${paths.key} are not a CA certificate and its EC or RSA key`);
  return pair;
}

function caReply(dir: string, ca: Paths, { isNew }: Authority): Reply {
  const files = { ca: ca.cert, caKey: ca.key };
  const next = `Next: dister cert create --dir ${dir} --node ${hostname()}`;
  if (!isNew) return { data: { ...files, made: false }, text: `${ca.cert} exists\n${next}` };
  return { data: { ...files, made: true }, text: `created ${ca.cert} and ${ca.key}\n${next}` };
}

interface CreatedFiles {
  readonly ca: Paths;
  readonly paths: Paths;
  readonly lifetime: Lifetime;
  readonly newCa: boolean;
}

function nodeReply(
  options: CreateOptions & { readonly node: string },
  { ca, paths, lifetime, newCa }: CreatedFiles,
): Reply {
  const role = options.client === true ? { Role: "client" } : {};
  const config = { Group: options.group, ...role, Tls: { cert: paths.cert, key: paths.key, ca: ca.cert } };
  const lines = [
    ...(newCa ? [`created ${ca.cert} and ${ca.key} (do not copy this key to the nodes)`] : []),
    `created ${paths.cert} and ${paths.key}, valid until ${dateOf(lifetime.to)}`,
    "",
    `Add these lines to the configuration of ${options.node}, with the paths on that machine:`,
    "",
    `  "Group": ${JSON.stringify(config.Group)},`,
    ...(options.client === true ? ['  "Role": "client",'] : []),
    `  "Tls": ${spaced(config.Tls)},`,
  ];
  return { data: { ...config, validTo: lifetime.to.toISOString(), newCa }, text: lines.join("\n") };
}

function spaced(values: Readonly<Record<string, string>>): string {
  const parts = Object.entries(values).map(([name, value]) => `${JSON.stringify(name)}: ${JSON.stringify(value)}`);
  return `{ ${parts.join(", ")} }`;
}

function pathsOf(dir: string, name: string): Paths {
  return { cert: join(dir, `${name}.pem`), key: join(dir, `${name}-key.pem`) };
}

function dateOf(at: Date): string {
  return at.toISOString().slice(0, 10);
}

function invalid(message: string): DisterError {
  return new DisterError("DISTER_ERR_INVALID", {}, { message });
}
