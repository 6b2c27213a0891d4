/** Reads from a dister.yaml only where a command goes. This is an entry of its own, because it loads `yaml`, and not `zod`. */

import { isScalar, isSeq, parseDocument } from "yaml";
import { HOSTS_RULE, isSshHost } from "./settings/hosts.ts";

export interface FileDestination {
  readonly service: string | undefined;
  readonly hosts: readonly string[];
  /** Why the hosts are unknown. A command must then not go anywhere else. */
  readonly problem?: string | undefined;
}

/** Returns the service and the hosts of a file. Mistakes in the rest of the file are ignored. */
export function readDestination(text: string): FileDestination {
  const document = parseDocument(text, { schema: "failsafe" });
  const given = document.get("service");
  const service = typeof given === "string" ? given : undefined;
  const node = document.get("hosts", true);
  if (node === undefined && !/^ *hosts *:/m.test(text)) return { service, hosts: [] };
  const hosts = (isSeq(node) ? node.items : [node]).map((item) => (isScalar(item) ? item.value : undefined));
  const isValid = hosts.length > 0 && hosts.every(isSshHost);
  return isValid ? { service, hosts: [...new Set(hosts)] } : { service, hosts: [], problem: HOSTS_RULE };
}
