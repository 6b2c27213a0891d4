/** What the command line shares with the client, and what no browser can load. This entry can change in any release. */

export { localTrustFile, readFallback, VerifyingAgent, verifiedFetch } from "./connection/verified-node.ts";
