// A program that puts up with everything, so that an attack can only harm the proxy before it.
const { createServer } = require("node:http");

const BLOCK = Buffer.alloc(65_536, "x");

function sendForever(stream) {
  while (stream.write(BLOCK));
  stream.once("drain", () => sendForever(stream));
}

const ROUTES = {
  "/": (request, response) => request.pipe(response),
  "/sink": (request, response) => request.resume().on("end", () => response.end()),
  "/never": () => {},
  "/download": (_request, response) => sendForever(response),
  "/file": (_request, response) => response.end(Buffer.alloc(64 << 20)),
  "/events": (_request, response) => response.writeHead(200, { "Content-Type": "text/event-stream" }).flushHeaders(),
  "/crash": () => process.exit(1),
};

const server = createServer({ maxHeaderSize: 100_000, requestTimeout: 0 }, (request, response) =>
  ROUTES[request.url](request, response),
);
server.on("upgrade", (_request, socket) => {
  socket.write("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n");
  socket.on("error", () => {}).pipe(socket);
});
server.listen({ port: process.env.PORT, host: process.env.HOST, backlog: 4_096 });
