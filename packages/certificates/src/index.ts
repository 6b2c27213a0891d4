/** How a node gets its certificate. Signing is in `@dister/certificates/signing`, which loads a large library. */

export { withFirstSecret } from "./authority-key.ts";
export { createKey, fingerprintOf, isRenewalDue, publicKeyOf } from "./certificate.ts";
export {
  authorityPath,
  type CertificateFiles,
  type Credentials,
  saveCredentials,
  serversPath,
} from "./files.ts";
export { fetchAuthority, type Issuers, isRefusal, requestCertificate, useInvitation } from "./issuers.ts";
export { formatJoinToken, type JoinToken, parseJoinToken } from "./join-token.ts";
export { isNodeToken, newNodeToken } from "./node-token.ts";
export { nodeOfSubject } from "./subject.ts";
