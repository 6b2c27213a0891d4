const LOOPBACK = /^(?:localhost|::1|\[::1\]|(?:::ffff:)?127(?:\.\d{1,3}){3})$/;

/**
 * True for `localhost` and loopback addresses in their usual notations. Use it to grant trust: an unusual notation gets none. To
 * refuse hosts that could mean this machine, use the wider `isOwnMachine` of `@dister/types`.
 */
export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host);
}

/**
 * The file with the public key of the node that `dister init` or `dister join` has set up on a port of this machine. It is not in
 * `/etc/dister`, because clients must still find it when that folder is closed to them, or removed.
 */
export function localNodeKeyPath(port: number): string {
  return `/etc/dister-node-${port}.pub`;
}
