import { requestCertificate } from "@dister/certificates";
import { isDisterError } from "@dister/types";
import { readText } from "../files/files.ts";
import type { Machine } from "../machine/machine.ts";

/**
 * Returns true if the machine has a client node whose token the cluster refuses. It asks the servers directly, because they answer
 * no request that a removed node forwards.
 */
export async function isRemovedClient({ config, paths }: Machine): Promise<boolean> {
  if (config?.Role !== "client") return false;
  try {
    const issuers = { servers: config.Tls?.issuers ?? [], ca: readText(paths.ca) };
    await requestCertificate(issuers, { token: readText(paths.nodeToken).trim(), key: readText(paths.key) });
    return false;
  } catch (error) {
    return isDisterError(error, "DISTER_ERR_TOKEN");
  }
}
