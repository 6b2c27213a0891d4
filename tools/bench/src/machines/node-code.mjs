// Runs inside a host, and gives its machines the client nodes of the checkout in this module's URL. The programs of the machines stay
// those of this checkout: only an import that leaves this directory is resolved as if the importing file lay in the other one.

import { enableCompileCache, registerHooks } from "node:module";
import { pathToFileURL } from "node:url";

const own = new URL(".", import.meta.url).href;
const root = decodeURIComponent(new URL(import.meta.url).search.slice(1));
const other = pathToFileURL(`${root}/tools/bench/src/machines/host-program.ts`).href;

// A run starts dozens of hosts, each of which would strip the types of the same files.
enableCompileCache();
registerHooks({
  resolve(specifier, context, nextResolve) {
    const leaves = context.parentURL?.startsWith(own) && !specifier.startsWith("./");
    return nextResolve(specifier, leaves ? { ...context, parentURL: other } : context);
  },
});
