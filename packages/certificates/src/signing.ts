/** CAs, and the certificates that they sign. */

export { firstAuthority, issueCredentials, nextAuthority } from "./authority.ts";
