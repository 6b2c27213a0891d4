import "reflect-metadata"; // required by @peculiar/x509
import { createPrivateKey, webcrypto } from "node:crypto";
import { isIP } from "node:net";
import { DisterError } from "@dister/types";
import { groupUri } from "@dister/types/internal";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  type X509CertificateCreateWithKeyParams,
  X509CertificateGenerator,
} from "@peculiar/x509";

/** A certificate and its private key, as PEM texts. */
export interface CertificateAndKey {
  readonly cert: string;
  readonly key: string;
}

/** The period in which a certificate is valid, including both ends. */
export interface Lifetime {
  readonly from: Date;
  readonly to: Date;
}

export interface CertificateRequest {
  readonly name: string;
  /** The organizational unit in the subject. Default: none. */
  readonly unit?: string;
  readonly group: string;
  /**
   * The IP addresses and host names for which the certificate is valid. Clients of the API verify them, and so do other nodes if
   * `Tls.strictHosts` is set.
   */
  readonly hosts: readonly string[];
  /** True for a node of the role client, which gets no other rights. */
  readonly client: boolean;
  /** The node's public key on the curve P-256, as SubjectPublicKeyInfo in base64url. */
  readonly publicKey: string;
  readonly lifetime: Lifetime;
}

const DAY_MS = 86_400_000;
/** A certificate becomes valid this long before it is issued, because the clocks of nodes differ. */
const CLOCK_SKEW_MS = 3_600_000;

const { subtle } = webcrypto;
const EC_KEY = { name: "ECDSA", namedCurve: "P-256" };

/** @param wallMs - the current time, in milliseconds since 1970. */
export function lifetimeOf(days: number, wallMs: number): Lifetime {
  // Certificates have a resolution of one second.
  const now = Math.floor(wallMs / 1_000) * 1_000;
  return { from: new Date(now - CLOCK_SKEW_MS), to: new Date(now + days * DAY_MS) };
}

/**
 * Creates a self-signed CA.
 * @param bridgesMax - number of CAs that may stand between it and the certificate of a node.
 */
export async function createAuthority(
  name: string,
  { from, to }: Lifetime,
  bridgesMax: number,
): Promise<CertificateAndKey> {
  const keys = await subtle.generateKey(EC_KEY, true, ["sign", "verify"]);
  const cert = await X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [name] }],
    keys,
    notBefore: from,
    notAfter: to,
    extensions: [
      new BasicConstraintsExtension(true, bridgesMax, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  const pkcs8 = await subtle.exportKey("pkcs8", keys.privateKey);
  return { cert: `${cert.toString("pem")}\n`, key: `${PemConverter.encode(pkcs8, "PRIVATE KEY")}\n` };
}

/**
 * Creates a certificate with which a node is both server and client in its group.
 * @throws DisterError `DISTER_ERR_INVALID` for the public key.
 */
export async function signNodeCertificate(authority: CertificateAndKey, request: CertificateRequest): Promise<string> {
  const { name, unit, group, hosts, client, lifetime } = request;
  const publicKey = await subtle
    .importKey("spki", Buffer.from(request.publicKey, "base64url"), EC_KEY, true, ["verify"])
    .catch(() => {
      throw new DisterError("DISTER_ERR_INVALID", {
        field: "key",
        got: "other bytes",
        allowed: "a public key on P-256",
      });
    });
  return sign(authority, {
    subject: [...(unit === undefined ? [] : [{ OU: [unit] }]), { CN: [name] }],
    publicKey,
    notBefore: lifetime.from,
    notAfter: lifetime.to,
    extensions: [
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
      new SubjectAlternativeNameExtension([
        { type: "url", value: groupUri(group, client ? "client" : "node") },
        ...hosts.map((value) => ({ type: isIP(value) === 0 ? ("dns" as const) : ("ip" as const), value })),
      ]),
      await SubjectKeyIdentifierExtension.create(publicKey),
    ],
  });
}

/**
 * Uses the previous CA to sign the name and public key of the CA that replaces it (cross-certification, RFC 4210 §4.4). With the
 * resulting certificate, a node that trusts only the previous CA can verify the new CA.
 */
export function signBridge(previous: CertificateAndKey, next: string): Promise<string> {
  const { subjectName: subject, publicKey, notBefore, notAfter, extensions } = new X509Certificate(next);
  return sign(previous, { subject, publicKey, notBefore, notAfter, extensions });
}

async function sign(
  authority: CertificateAndKey,
  { extensions = [], ...fields }: Omit<X509CertificateCreateWithKeyParams, "signingKey">,
): Promise<string> {
  const ca = new X509Certificate(authority.cert);
  // Include the CA's key id. It selects the right CA certificate if two have the same name, as during a key change.
  const caKeyId = ca.getExtension(SubjectKeyIdentifierExtension)?.keyId;
  const pkcs8 = createPrivateKey(authority.key).export({ format: "der", type: "pkcs8" });
  const cert = await X509CertificateGenerator.create({
    ...fields,
    issuer: ca.subjectName,
    signingKey: await subtle.importKey("pkcs8", pkcs8, EC_KEY, false, ["sign"]),
    extensions: [...extensions, ...(caKeyId === undefined ? [] : [new AuthorityKeyIdentifierExtension(caKeyId)])],
  });
  return `${cert.toString("pem")}\n`;
}
