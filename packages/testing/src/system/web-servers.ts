// A real nginx or Caddy in front of a port at 127.0.0.1.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Child } from "./child.ts";
import { isOpen, reservePort } from "./ports.ts";
import { until } from "./until.ts";

/** Where Debian installs the programs. */
export const WEB_SERVERS = { nginx: "/usr/sbin/nginx", caddy: "/usr/bin/caddy" };

export interface WebServer {
  readonly port: number;
  readonly stop: () => Promise<void>;
}

/**
 * @param upstreamPorts - one port, or several that take turns and are never given up.
 * @param directives - further directives for the only location. The cache zone `pages` exists.
 * @param listen - parameters of the directive `listen`.
 */
export function startNginx(
  upstreamPorts: number | readonly number[],
  directives = "",
  listen = "",
): Promise<WebServer> {
  const servers = [upstreamPorts].flat().map((port) => `server 127.0.0.1:${port} max_fails=0;`);
  // The name of a group is also the header `Host`.
  const [group, upstream] =
    typeof upstreamPorts === "number"
      ? ["", `127.0.0.1:${upstreamPorts}`]
      : [`upstream localhost { ${servers.join(" ")} }`, "localhost"];
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${kind};`);
  return start(
    [WEB_SERVERS.nginx, "-p", ".", "-c", "config"],
    (port) => `daemon off; master_process off; pid pid; error_log stderr crit; events { worker_connections 19000; }
      http { access_log off; ${paths.join(" ")} proxy_cache_path cache keys_zone=pages:1m; ${group}
        server { listen 127.0.0.1:${port} ${listen}; location / { proxy_pass http://${upstream}; ${directives} } } }`,
  );
}

export function startCaddy(upstreamPort: number): Promise<WebServer> {
  return start(
    [WEB_SERVERS.caddy, "run", "--adapter", "caddyfile", "--config", "config"],
    (port) => `{
        admin off
        auto_https off
        log {
          output discard
        }
      }
      :${port} {
        bind 127.0.0.1
        reverse_proxy 127.0.0.1:${upstreamPort}
      }`,
  );
}

async function start(command: readonly string[], configAt: (port: number) => string): Promise<WebServer> {
  const cwd = mkdtempSync(join(tmpdir(), "dister-web-server-"));
  const { port } = await reservePort();
  writeFileSync(join(cwd, "config"), configAt(port));
  const child = new Child(command, { cwd, env: { XDG_CONFIG_HOME: cwd, XDG_DATA_HOME: cwd } });
  await until(
    () => isOpen(port),
    () => child.output,
  );
  const stop = async (): Promise<void> => {
    await child.signal("SIGKILL");
    rmSync(cwd, { recursive: true });
  };
  return { port, stop };
}
