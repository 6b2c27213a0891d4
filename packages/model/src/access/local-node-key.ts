/**
 * The file with the public key of the node that `dister init` or `dister join` has set up on a port of this machine. It is not in
 * `/etc/dister`, because clients must still find it when that directory is closed to them, or removed.
 */
export function localNodeKeyPath(port: number): string {
  return `/etc/dister-node-${port}.pub`;
}
