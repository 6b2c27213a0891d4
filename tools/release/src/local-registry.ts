import { mkdirSync, writeFileSync } from "node:fs";
import type { Server } from "node:http";
import { createRequire } from "node:module";
import type { AddressInfo } from "node:net";
import { delimiter, join } from "node:path";
import { pathWith, run } from "./run.ts";

export interface LocalRegistry {
  /** Makes npm, npx and pnpm use this registry alone, with a home and a cache of their own that begin empty. */
  readonly env: Readonly<Record<string, string>>;
  close(): void;
}

/** Fetched when it is needed: it has nearly as many dependencies as everything else here. */
async function loadVerdaccio(): Promise<{ runServer(config: object): Promise<Server> }> {
  const [commands = ""] = (await pathWith("verdaccio@6.10.4")).split(delimiter);
  return createRequire(join(commands, "verdaccio"))("verdaccio");
}

/** Starts a registry on a free port of loopback. Packages that are not ours come from the registry that npm uses here. */
export async function startRegistry(directory: string): Promise<LocalRegistry> {
  const verdaccio = await loadVerdaccio();
  const ours = { access: "$all", publish: "$all" };
  const server = await verdaccio.runServer({
    configPath: join(directory, "verdaccio.yaml"),
    storage: join(directory, "storage"),
    uplinks: { npm: { url: (await run("npm", ["config", "get", "registry"], directory)).trim() } },
    packages: { dister: ours, "@dister/*": ours, "**": { access: "$all", proxy: "npm" } },
    log: { type: "stdout", level: "error" },
    // The package dister is larger than the default limit.
    max_body_size: "50mb",
    web: { enable: false },
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const home = join(directory, "home");
  mkdirSync(home);
  const config = join(home, ".npmrc");
  // npm publishes only with a token, whatever it is.
  writeFileSync(config, `registry=${url}\n${url.slice(5)}:_authToken=local\nupdate-notifier=false\n`);
  return {
    // In the workflow of a release, the name in capitals leads to the real registry and its token.
    env: { HOME: home, USERPROFILE: home, npm_config_userconfig: config, NPM_CONFIG_USERCONFIG: config },
    close: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}
