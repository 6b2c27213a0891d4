// With NODE_USE_ENV_PROXY=1, the `fetch` of Node.js sends even a request for loopback to the proxy in HTTP_PROXY. The proxy would
// see the token, and would connect to its own machine.

import { isLoopback } from "@dister/types/internal/addresses";

/** The key under which undici, the `fetch` of Node.js, publishes the object that makes its connections. */
const GLOBAL_DISPATCHER = Symbol.for("undici.globalDispatcher.2");

/** Node.js does not export the classes of undici, so this one comes from the global dispatcher. */
type ProxyDispatcherClass = new (options: { readonly noProxy: string }) => object;

let directDispatcher: object | undefined;

/** Calls the global `fetch`, and bypasses the proxy of the environment for loopback. It keeps any other dispatcher of the program. */
export const directFetch: typeof fetch = (input, init) => {
  const dispatcher = dispatcherFor(input);
  // Look up the global `fetch` at each call, because a program may replace it.
  if (dispatcher === undefined || Object(init).dispatcher !== undefined) return globalThis.fetch(input, init);
  return globalThis.fetch(input, { ...init, dispatcher } as RequestInit);
};

/** Whether the global `fetch` connects through anything but a plain agent, such as a proxy. */
export function hasSpecialDispatcher(): boolean {
  const dispatcher: object | undefined = Reflect.get(globalThis, GLOBAL_DISPATCHER);
  return dispatcher !== undefined && dispatcher.constructor.name !== "Agent";
}

function dispatcherFor(input: Parameters<typeof fetch>[0]): object | undefined {
  const { constructor: dispatcherClass } = Object(Reflect.get(globalThis, GLOBAL_DISPATCHER));
  if (dispatcherClass.name !== "EnvHttpProxyAgent") return undefined;
  const url = URL.parse(typeof input === "object" && "url" in input ? input.url : input);
  if (url === null || !isLoopback(url.hostname)) return undefined;
  directDispatcher ??= new (dispatcherClass as ProxyDispatcherClass)({ noProxy: "*" });
  return directDispatcher;
}
