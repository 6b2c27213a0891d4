// Runs attacks as a second, unprivileged user of this machine. Only root can become another user.

import { Child } from "@dister/testing/internal";
import { onTestFinished } from "vitest";

/** The user and group of the attacker. No account is needed for them. */
export const OTHER_UID = 54_321;
export const CAN_SWITCH_USER = process.getuid?.() === 0;

/**
 * Starts JavaScript as the other user, until the test ends. The code can use `await`, `require`, and the variable `input`.
 * The process changes its user after its start, because Node.js may be installed where only root can read it.
 */
export function asOtherUser(code: string, input: unknown = null): Child {
  const script = `process.setgroups([]); process.setgid(${OTHER_UID}); process.setuid(${OTHER_UID});
    (async (input) => { ${code} })(${JSON.stringify(input)});`;
  const child = new Child([process.execPath, "--eval", script], { cwd: "/" });
  onTestFinished(async () => void (await child.signal("SIGKILL")));
  return child;
}

/**
 * Lets the other user listen at the address of a URL. The process prints `connection` for each caller, and then all that it can read.
 * @param tls - the certificate with which it answers a TLS handshake. It also accepts plain HTTP, as a node does.
 */
export async function takePort(url: string, tls?: { cert: string; key: string }): Promise<Child> {
  const { hostname, port } = new URL(url);
  const code = `const { TLSSocket } = require("node:tls");
    require("node:net").createServer((plain) => plain.on("error", () => {}).once("readable", () => {
      const first = plain.read();
      if (first === null) return;
      console.log("connection");
      plain.unshift(first);
      const socket = first[0] === 0x16 && input.tls ? new TLSSocket(plain, { isServer: true, ...input.tls }) : plain;
      socket.on("error", () => {}).once("data", (data) => {
        console.log(data.toString("latin1"));
        socket.end('HTTP/1.1 200 OK\\r\\nx-dister-cluster: none\\r\\n\\r\\nNAME=planted');
      });
    })).listen(input.port, input.hostname, () => console.log("listening"));`;
  const child = asOtherUser(code, { hostname, port, tls });
  await child.prints(/listening/);
  return child;
}
