// Runs inside `disterd`, and makes it connect from the address in this module's URL, as on a machine of its own. On loopback, all
// connections would come from 127.0.0.1, where the other servers do not expect a member, and which no cut affects.
// This is JavaScript, because loading TypeScript would add to the memory that is measured.

import { Socket } from "node:net";

const localAddress = new URL(import.meta.url).search.slice(1);

Socket.prototype.connect = new Proxy(Reflect.get(Socket.prototype, "connect"), {
  apply(connect, socket, args) {
    // `net.connect` passes its arguments as one array.
    const [options] = args.flat();
    // A check of the node's own machine brings a socket that is already bound.
    if (options.host !== localAddress) options.localAddress = localAddress;
    return Reflect.apply(connect, socket, args);
  },
});
