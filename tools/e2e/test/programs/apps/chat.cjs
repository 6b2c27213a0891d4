// A socket.io server with its defaults, which says goodbye to its clients when it is stopped.
const { createServer } = require("node:http");
const { Server } = require("socket.io");

const server = createServer((_request, response) => response.end("up"));
const io = new Server(server);
io.on("connection", (socket) => socket.on("version", (reply) => reply(process.env.VERSION)));
process.on("SIGTERM", () => {
  io.timeout(5_000).emit("goodbye", () => io.close(() => process.exit()));
});
server.listen(process.env.PORT, process.env.HOST);
