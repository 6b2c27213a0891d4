import { join } from "node:path";

const OWN_ADDRESS = new URL("own-address.mjs", import.meta.url).href;

/** The arguments of Node.js for the `disterd` of a checkout, which connects from the address of its node. */
export function daemonArguments(root: string, place: { address: string; directory: string }): string[] {
  const program = join(root, "apps/cli/bin/disterd.js");
  return [`--import=${OWN_ADDRESS}?${place.address}`, program, "--cfg", join(place.directory, "dister.json")];
}
