// Sends a copy of each socket back to the parent. It runs with `node -e`, and its arguments are the descriptors.
// Node.js closes a descriptor together with its server, and can duplicate it only through another process.

const { Socket } = require("node:net");

for (const fd of process.argv.slice(1).map(Number)) {
  // The handle is sent bare, because a server in this process would accept connections.
  process.send("socket", new Socket({ fd, readable: false, writable: false })._handle);
}
process.on("message", () => {}).disconnect();
