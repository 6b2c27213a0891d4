// Runs inside a server, and makes it connect from the address in this module's URL, as a server on a machine of its own does. On
// loopback, all connections would come from 127.0.0.1, where the other servers do not expect a member.
// This is JavaScript, because loading TypeScript would add to the memory that is measured.

import { Socket } from "node:net";

const localAddress = new URL(import.meta.url).search.slice(1);

Socket.prototype.connect = new Proxy(Reflect.get(Socket.prototype, "connect"), {
  apply(connect, socket, args) {
    // `net.connect` passes its arguments as one array.
    args.flat()[0].localAddress = localAddress;
    return Reflect.apply(connect, socket, args);
  },
});
