/** What the command line shares with the client. This entry needs Node.js, and can change in any release. */

export { type ApiClient, connectToApi } from "./client.ts";
export { keptAgent } from "./connection/kept-agents.ts";
export { lightFetch } from "./connection/light-fetch.ts";
export { withoutField } from "./connection/older-nodes.ts";
