import { X509Certificate } from "node:crypto";
import type { Authority, CertifiedNode } from "@dister/types/internal";
import { decrypt, encrypt } from "./authority-key.ts";
import type { Credentials } from "./files.ts";
import {
  type CertificateAndKey,
  type CertificateRequest,
  createAuthority,
  lifetimeOf,
  signBridge,
  signNodeCertificate,
} from "./sign.ts";
import { commonNameOf, subjectOf } from "./subject.ts";

const AUTHORITY_DAYS = 20 * 365;
/** Every CA is valid from this fixed date, so that a CA created by a server with a wrong clock is still valid for all nodes. */
const AUTHORITY_START_MS = Date.UTC(2025, 0, 1);
/** The number of bridges (cross-signed CA certificates) that are kept. A node can miss this many replacements of the CA. */
const BRIDGES_MAX = 5;
const PEM_END = /(?<=-----END CERTIFICATE-----\n)/;
/** The lifetime of a node's certificate. */
const CERTIFICATE_DAYS = 90;

/** The cluster for which a CA signs. */
interface Signer {
  readonly group: string;
  /** The cluster's `Secret` keys. The first encrypts the key of a CA, and each is tried for decrypting it. */
  readonly secrets: readonly string[];
  /** The current time, in milliseconds since 1970. */
  readonly wallMs: number;
}

/** Creates the CA of a new cluster. */
export async function firstAuthority(signer: Signer): Promise<Authority> {
  const { cert, key } = await createGeneration(1, signer);
  return { generation: 1, cert, key: encrypt(key, signer.secrets), bridge: "" };
}

/** Creates the CA that replaces another one. @throws DisterError as {@link issueCredentials}. */
export async function nextAuthority(previous: Authority, signer: Signer): Promise<Authority> {
  const generation = previous.generation + 1;
  const { cert, key } = await createGeneration(generation, signer);
  const bridges = [await signBridge(decrypt(previous, signer.secrets), cert), ...previous.bridge.split(PEM_END)];
  const bridge = bridges.slice(0, BRIDGES_MAX).join("");
  return { generation, cert, key: encrypt(key, signer.secrets), bridge };
}

/**
 * Signs a certificate for a node. It is valid for 90 days, or until the CA expires if that is sooner. The result includes the
 * CA's encrypted key, unless the node is a client node.
 * @throws DisterError `DISTER_ERR_CONFIG` if no secret decrypts the CA's key, `DISTER_ERR_INVALID` if the node's public key is
 * invalid.
 */
export async function issueCredentials(
  authority: Authority,
  { group, secrets, wallMs }: Signer,
  node: CertifiedNode & Pick<CertificateRequest, "hosts" | "client" | "publicKey">,
): Promise<Credentials> {
  const { from, to } = lifetimeOf(CERTIFICATE_DAYS, wallMs);
  const endMs = Math.min(to.getTime(), Date.parse(new X509Certificate(authority.cert).validTo));
  const request = { ...node, ...subjectOf(node), group, lifetime: { from, to: new Date(endMs) } };
  const cert = await signNodeCertificate(decrypt(authority, secrets), request);
  return { cert: cert + (authority.bridge || authority.cert), ca: authority.cert, ...(!node.client && { authority }) };
}

function createGeneration(generation: number, { group, wallMs }: Signer): Promise<CertificateAndKey> {
  const { to } = lifetimeOf(AUTHORITY_DAYS, Math.max(wallMs, AUTHORITY_START_MS));
  return createAuthority(
    commonNameOf(`dister CA ${generation} of ${group}`),
    { from: new Date(AUTHORITY_START_MS), to },
    BRIDGES_MAX,
  );
}
