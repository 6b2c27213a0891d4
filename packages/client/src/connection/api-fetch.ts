import { directFetch, hasSpecialDispatcher } from "./direct-fetch.ts";
import { lightFetch } from "./light-fetch.ts";

const REDIRECTS = [301, 302, 303, 307, 308];

const send = /* @__PURE__ */ lightFetch();

/**
 * Implements `Platform.apiFetch` with `node:http`. A program that has given `fetch` a proxy or a mock keeps `fetch`, because
 * `node:http` would bypass them.
 */
export const apiFetch: typeof fetch = async (url, init) => {
  // Bun and Deno only imitate `node:http`.
  const isNodeJs = process.versions["bun"] === undefined && process.versions["deno"] === undefined;
  if (!isNodeJs || hasSpecialDispatcher()) return await directFetch(url, init);
  const response = await send(url, init);
  if (!REDIRECTS.includes(response.status)) return response;
  // Fail as `fetch` does, so that the client tries the next node.
  await response.body?.cancel();
  throw new TypeError("unexpected redirect");
};
