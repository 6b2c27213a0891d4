import type { X509Certificate } from "node:crypto";

/** The certificate of a chain that expires first. */
export interface ChainEnd {
  readonly validToMs: number;
  /** The subject of that certificate, and the setting whose file contains it. Absent for the node's own certificate. */
  readonly issuer?: { readonly subject: string; readonly key: "Tls.cert" | "Tls.ca" };
}

const CHAIN_MAX = 8;

/**
 * Follows the issuers of a certificate up to the root, and returns the certificate that expires first. Of several certificates of
 * one issuer, as after a renewal with the same key, it takes the one that lasts longest.
 * @param between - the certificates that follow the node's own in its file.
 * @returns undefined if the chain reaches none of `cas`.
 */
export function chainEndOf(
  own: X509Certificate,
  between: readonly X509Certificate[],
  cas: readonly X509Certificate[],
): ChainEnd | undefined {
  let end: ChainEnd = { validToMs: endMsOf(own) };
  let current = own;
  let isTrusted = false;
  for (let length = 0; length < CHAIN_MAX; length++) {
    const ca = issuerOf(current, cas);
    const next: X509Certificate | undefined = ca ?? (isTrusted ? undefined : issuerOf(current, between));
    if (next === undefined) break;
    isTrusted ||= ca !== undefined;
    if (endMsOf(next) < end.validToMs) {
      // An empty subject is undefined, whatever the type says.
      const subject = String(next.subject).replaceAll("\n", ", ");
      end = { validToMs: endMsOf(next), issuer: { subject, key: ca === undefined ? "Tls.cert" : "Tls.ca" } };
    }
    if (next === current) break;
    current = next;
  }
  return isTrusted ? end : undefined;
}

function issuerOf(subject: X509Certificate, candidates: readonly X509Certificate[]): X509Certificate | undefined {
  const issuers = candidates.filter((one) => one.ca && subject.checkIssued(one) && subject.verify(one.publicKey));
  return issuers.sort((a, b) => endMsOf(b) - endMsOf(a))[0];
}

function endMsOf({ validTo }: X509Certificate): number {
  return Date.parse(validTo);
}
