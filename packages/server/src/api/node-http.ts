/** `node:http`. An `import` would also load the WebSocket client of Node.js, which takes a tenth of the start of a node. */
export const http: typeof import("node:http") = process.getBuiltinModule("node:http");
