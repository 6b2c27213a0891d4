import { LIMITS } from "@dister/types";
import type { MemoryBudget } from "./memory.ts";

/** The memory for one client node that follows this server: its connection, its watches, and their garbage. */
const CLIENT_NODE_BYTES = 256 * 1024;
/** The file descriptors for the members and for the data directory. */
const OWN_FILES = 512;
const FILES_PER_PEER_CONNECTION = 16;
/** Enough for the members of any cluster. */
const PEER_CONNECTIONS_MIN = 16;

/**
 * Computes how many client nodes a server accepts. They get the file descriptors that
 * the API (half) and the checks (a quarter) cannot claim, and at least an eighth.
 */
export function clientNodesMax(
  { spareBytes }: Pick<MemoryBudget, "spareBytes">,
  openFilesMax = Number.MAX_SAFE_INTEGER,
): number {
  const apiFiles = Math.min(LIMITS.connectionsMax, openFilesMax / 2);
  const checkFiles = Math.min(LIMITS.checksOpenMax, openFilesMax / 4);
  const files = Math.max(openFilesMax - apiFiles - checkFiles - OWN_FILES, openFilesMax / 8);
  return Math.floor(Math.min(LIMITS.clientNodesMax, files, spareBytes / CLIENT_NODE_BYTES));
}

/**
 * Computes how many other connections each peer port accepts. Anyone can open those, so with few file descriptors, a flood of them
 * could leave none for the log, and end the node.
 */
export function peerConnectionsMax(openFilesMax = Number.MAX_SAFE_INTEGER): number {
  const share = Math.floor(openFilesMax / FILES_PER_PEER_CONNECTION);
  return Math.max(PEER_CONNECTIONS_MIN, Math.min(LIMITS.peerConnectionsMax, share));
}
