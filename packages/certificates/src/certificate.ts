import { createPublicKey, generateKeyPairSync, hash, type X509Certificate } from "node:crypto";

/** A certificate is renewed after this fraction of its lifetime, or up to `JITTER_SHARE` earlier. */
const RENEWAL_SHARE = 2 / 3;
const JITTER_SHARE = 0.05;

/** Creates a private key on the curve P-256, as PEM. */
export function createKey(): string {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  return privateKey.export({ type: "pkcs8", format: "pem" }).toString();
}

/** The public key of a private key or a certificate in PEM: its SubjectPublicKeyInfo in base64url. */
export function publicKeyOf(pem: string): string {
  return createPublicKey(pem).export({ type: "spki", format: "der" }).toString("base64url");
}

/** Identifies a CA by the SHA-256 of its public key, so that its cross-signed certificate (its bridge) has the same fingerprint. */
export function fingerprintOf(cert: string): string {
  return hash("sha256", Buffer.from(publicKeyOf(cert), "base64url"), "base64url");
}

/**
 * Whether a certificate should be renewed: after about two thirds of its lifetime, or if it is not valid yet. The serial number
 * adds jitter, which spreads the renewals of the nodes over some days.
 */
export function isRenewalDue({ validFrom, validTo, serialNumber }: X509Certificate, wallMs: number): boolean {
  const fromMs = Date.parse(validFrom);
  const toMs = Date.parse(validTo);
  const jitter = (JITTER_SHARE * Number.parseInt(serialNumber.slice(-2), 16)) / 0xff;
  return wallMs < fromMs || wallMs >= fromMs + (toMs - fromMs) * (RENEWAL_SHARE - jitter);
}
