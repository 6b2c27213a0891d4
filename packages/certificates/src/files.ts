import { dirname, join } from "node:path";
import type { Authority } from "@dister/types/internal";
import { replaceFile } from "@dister/types/internal/files";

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
 * @throws DisterError `DISTER_ERR_DISK`, `DISTER_ERR_DISK_FULL`.
 */
export async function saveCredentials(files: CertificateFiles, { cert, ca, authority }: Credentials): Promise<void> {
  if (authority !== undefined)
    await replaceFile(authorityPath(files), `${JSON.stringify(authority)}\n`, { mode: 0o600 });
  await replaceFile(files.cert, cert, { mode: 0o644 });
  await replaceFile(files.ca, ca, { mode: 0o644 });
}
