// Makes a test fail before its process connects to another machine. Servers connect to the ports of agents' instances by themselves,
// so an address that a test means only as a text can get real packets.
import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";

const LOOPBACK = /^(?:(?:::ffff:)?127\.|::1?$|0\.0\.0\.0$)/;

subscribe("net.client.socket", (message) => {
  const { socket } = message as { socket: Socket };
  socket.on("connectionAttempt", (address, port) => {
    if (!LOOPBACK.test(address))
      throw new Error(`a test connects to port ${port} of ${address}, which is not loopback`);
  });
});
