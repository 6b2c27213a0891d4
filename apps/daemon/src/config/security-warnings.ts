import type { Config, Logger } from "@dister/types";
import { isLoopback } from "@dister/types/internal/addresses";
import { pathProblem } from "@dister/types/internal/files";
import { exposedApis } from "./listen-rules.ts";
import { requiresCredentials } from "./secrets.ts";

/** Warns about paths that other users can change. This is not an error, because many container volumes are writable by everyone. */
export function warnOpenPaths(config: Config, logger: Logger): void {
  const { SavePath, LogPath, SecretFile, FormerSecretFile, ClientSecretFile, Backups, Agent, Tls, Checks } = config;
  const directories = [SavePath, LogPath, Backups.directory, Agent.directory];
  const tokenFiles = [Agent.tokenFile, Agent.defaultTokenFile];
  const files = [SecretFile, FormerSecretFile, ClientSecretFile, ...tokenFiles, Tls.cert, Tls.key, Tls.ca, Checks.ca];
  for (const path of new Set([...directories, ...files].filter(Boolean))) {
    const reason = pathProblem(path, { isShared: true });
    if (reason !== undefined) logger.warn("other users can change a path of the node", { path, reason });
  }
}

/** Warns about open ports. Without Secret and Tls, every host that can connect can join the cluster. */
export function warnInsecureConfig(config: Config, logger: Logger): void {
  if (!isLoopback(config.Listen) && !requiresCredentials(config)) {
    logger.warn("peer ports are open without Secret and Tls", { Listen: config.Listen });
  }
  if (!config.Insecure && !config.Api.insecure) return;
  for (const key of exposedApis(config))
    logger.warn("API accepts other machines without TLS", { host: config[key].host });
}
