/** What depends on Node.js or on the kernel: its version, the id of the boot, and `Buffer`. */

export { asBuffer } from "./as-buffer.ts";
export { bootId } from "./boot-id.ts";
export { assertNodeVersion } from "./node-version.ts";
