/**
 * The group in a certificate: a subject alternative name of type URI, `dister://GROUP/node` for a server or monitor,
 * `dister://GROUP/client` for a client node. A certificate without it is not valid for the group, regardless of its
 * issuer.
 * @param group - any text; all characters except ASCII letters, digits, and `-._~` are percent-encoded, so that a group
 *   cannot end the name or start another one.
 */
export function groupUri(group: string, kind: "node" | "client" = "node"): string {
  const encoded = encodeURIComponent(group.toWellFormed());
  return `dister://${encoded.replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`)}/${kind}`;
}

/**
 * Matches the URI of a member in a certificate's list of names. Other entries cannot imitate it, because Node.js quotes those
 * that contain a comma.
 */
const MEMBER_URI = /^URI:dister:\/\/[^/,]+\/node(?:, |$)/;

/**
 * A `checkServerIdentity` function that accepts any member's certificate, whatever its address. It refuses the certificate of a
 * client node, which must not receive the tokens of others.
 */
export function memberProblem(
  _host: string,
  { subjectaltname = "" }: { subjectaltname?: string | undefined },
): Error | undefined {
  return MEMBER_URI.test(subjectaltname) ? undefined : new Error("its certificate is not that of a server");
}
