const LOOPBACK = /^(?:localhost|::1|\[::1\]|(?:::ffff:)?127(?:\.\d{1,3}){3})$/;

/** True for `localhost` and loopback addresses in their usual notations. */
export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host);
}
