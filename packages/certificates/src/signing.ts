/** CAs, and the certificates that they sign. */

export { firstAuthority, issueCredentials, nextAuthority } from "./authority.ts";
export {
  type CertificateAndKey,
  createAuthority,
  importSigningKey,
  type Lifetime,
  lifetimeOf,
  signNodeCertificate,
} from "./sign.ts";
