import type { CheckConfig } from "@dister/types/internal";

/** The first state version in which the checks of an instance follow its machine to a new address. */
export const MOVED_CHECKS_VERSION = 6;

/** The start of an absolute URL, and its host. `URL` is not used, because all releases of Node.js must get the same result. */
const URL_HOST = /^([a-z]+:\/\/)(\[[^\]]*\]|[^:/?#]*)/i;

/** Returns a check with the address `to` wherever its `host` or the host of its `url` is `from`; the same object if neither is. */
export function movedCheck(check: CheckConfig, from: string, to: string): CheckConfig {
  const [start = "", scheme, host] = URL_HOST.exec(check.url ?? "") ?? [];
  const moved = check.host === from ? { ...check, host: to } : check;
  if (host?.toLowerCase() !== inUrl(from).toLowerCase()) return moved;
  return { ...moved, url: `${scheme}${inUrl(to)}${check.url!.slice(start.length)}` };
}

function inUrl(address: string): string {
  return address.includes(":") ? `[${address}]` : address;
}
