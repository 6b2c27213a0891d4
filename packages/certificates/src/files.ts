import { open, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { DisterError } from "@dister/types";
import type { Authority } from "@dister/types/internal";
import { syncDirectory } from "@dister/types/internal/files";

/** The certificates that a node gets from a server. They do not include the node's private key, which never changes. */
export interface Credentials {
  /**
   * The node's certificate, followed by the CA's certificate or by its bridges (the cross-signed certificates from earlier CAs).
   */
  readonly cert: string;
  readonly ca: string;
  /** The CA with its encrypted key, for members only. It lets a member renew its own certificate while no server runs. */
  readonly authority?: Authority | undefined;
}

/** The paths of a node's certificate file and CA file, as set under `Tls` in its configuration. */
export interface CertificateFiles {
  readonly cert: string;
  readonly ca: string;
}

/** The file with a member's copy of the CA. */
export function authorityPath({ ca }: CertificateFiles): string {
  return join(dirname(ca), "authority.json");
}

/** Returns the path of the file that lists the servers which a node last knew. */
export function serversPath({ ca }: CertificateFiles): string {
  return join(dirname(ca), "servers.json");
}

/**
 * Replaces the certificate files of a node, durably. After a crash at any point the files still match, because a new certificate
 * includes the bridge by which the previous CA vouches for the new CA.
 * @throws DisterError `DISTER_ERR_DISK`.
 */
export async function saveCredentials(files: CertificateFiles, { cert, ca, authority }: Credentials): Promise<void> {
  if (authority !== undefined) await replaceFile(authorityPath(files), `${JSON.stringify(authority)}\n`, 0o600);
  await replaceFile(files.cert, cert, 0o644);
  await replaceFile(files.ca, ca, 0o644);
}

/** Creates or replaces a file atomically; durable on return. @throws DisterError `DISTER_ERR_DISK`. */
export async function replaceFile(path: string, text: string, mode: number): Promise<void> {
  const draft = `${path}.new`;
  try {
    await rm(draft, { force: true });
    await writeDurably(draft, text, mode);
    await rename(draft, path);
    await syncDirectory(dirname(path));
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    throw new DisterError("DISTER_ERR_DISK", { operation: "write", path, reason: code ?? message }, { cause });
  }
}

async function writeDurably(path: string, text: string, mode: number): Promise<void> {
  const file = await open(path, "wx", mode);
  try {
    // Set the mode explicitly, so that the umask of an installer cannot hide the file from the user of the daemon.
    await file.chmod(mode);
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}
