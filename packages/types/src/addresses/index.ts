/** Hosts and ports: how to parse and write them, and which of them mean this machine. */

export { HOST_NAME, urlAddress, writtenAddress } from "./host-and-port.ts";
export { isLoopback } from "./loopback.ts";
export { OwnAddresses } from "./own-addresses.ts";
export { isOwnMachine } from "./own-machine.ts";
