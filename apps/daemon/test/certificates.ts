import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createKey, publicKeyOf } from "@dister/certificates";
import { firstAuthority, issueCredentials } from "@dister/certificates/signing";
import { replaceFile } from "@dister/types/internal/files";
import { CONFIG_DEFAULTS } from "@dister/types/internal/schemas";

const DAY_MS = 86_400_000;
/** Validity of the certificates that a CA of dister signs. */
const VALID_DAYS = 90;

/**
 * Creates or replaces `NAME.pem` and `NAME-key.pem` of a node at 127.0.0.1. All certificates in one directory are signed by the
 * same CA, whose certificate is in `ca.pem`.
 */
export async function writeCertificate(
  directory: string,
  name: string,
  { group = CONFIG_DEFAULTS.Group, client = false, daysLeft = VALID_DAYS } = {},
): Promise<void> {
  const signer = { group, secrets: ["test"], wallMs: Date.now() - (VALID_DAYS - daysLeft) * DAY_MS };
  const authorityFile = join(directory, "test-authority.json");
  if (!existsSync(authorityFile)) {
    const created = await firstAuthority(signer);
    writeFileSync(authorityFile, JSON.stringify(created));
    writeFileSync(join(directory, "ca.pem"), created.cert);
  }
  const key = createKey();
  const node = { name, client, hosts: ["127.0.0.1"], publicKey: publicKeyOf(key) };
  const { cert } = await issueCredentials(JSON.parse(readFileSync(authorityFile, "utf8")), signer, node);
  await replaceFile(join(directory, `${name}-key.pem`), key, { mode: 0o600 });
  await replaceFile(join(directory, `${name}.pem`), cert, { mode: 0o644 });
}
