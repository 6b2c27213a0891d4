/** Reads from a dister.yaml only where a command goes. This is an entry of its own, because it loads `yaml`, and not `zod`. */

import { type Document, isMap, isScalar, isSeq, type Pair, parseDocument } from "yaml";
import { HOSTS_RULE, isSshHost } from "./settings/hosts.ts";
import { SHARED_SETTINGS } from "./settings/settings.ts";
import { writtenName } from "./settings/table.ts";

export interface FileDestination {
  readonly service: string | undefined;
  readonly hosts: readonly string[];
  /** Why the hosts are unknown. A command must then not go anywhere else. */
  readonly problem?: string | undefined;
  /** True if the file has no hosts, but has a malformed line or an unknown setting, which may be meant to name them. */
  readonly isInDoubt?: true;
}

/** Returns the service and the hosts of a file. Mistakes in the rest of the file are ignored. */
export function readDestination(text: string): FileDestination {
  const document = parseDocument(text, { schema: "failsafe" });
  const given = document.get("service");
  const service = typeof given === "string" ? given : undefined;
  const node = document.get("hosts", true);
  if (node === undefined && !/^ *hosts *:/m.test(text))
    return { service, hosts: [], ...(!isUnderstood(document) && { isInDoubt: true }) };
  const hosts = (isSeq(node) ? node.items : [node]).map((item) => (isScalar(item) ? item.value : undefined));
  const isValid = hosts.length > 0 && hosts.every(isSshHost);
  return isValid ? { service, hosts: [...new Set(hosts)] } : { service, hosts: [], problem: HOSTS_RULE };
}

function isUnderstood({ errors, contents }: Document): boolean {
  const known = ["service", "processes", ...Object.keys(SHARED_SETTINGS).map(writtenName)];
  const isKnown = ({ key }: Pair): boolean => isScalar(key) && known.includes(String(key.value));
  return errors.length === 0 && (contents === null || (isMap(contents) && contents.items.every(isKnown)));
}
