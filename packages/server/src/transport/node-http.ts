/** `node:http`. An `import` would also load the WebSocket client of Node.js, which delays the start of a node by about 30 ms. */
export const http: typeof import("node:http") = process.getBuiltinModule("node:http");
