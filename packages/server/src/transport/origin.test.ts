import { IncomingMessage } from "node:http";
import { Socket } from "node:net";
import { expect, test } from "vitest";
import { allowedOrigin } from "./origin.ts";

function check(host: string, hosts: string[] = []): () => unknown {
  const request = Object.assign(new IncomingMessage(new Socket()), { headers: { host }, url: "/api/v1/values/a" });
  return () => allowedOrigin(request, { hosts, origins: [] });
}

test.each(["0.0.0.0", "0.0.0.1", "[::]", "[::ffff:7f00:1]", "[::FFFF:127.0.0.1]", "[::ffff:0:0]", "page.invalid"])(
  "the host %s, to which a browser sends no Sec-Fetch-Site, is refused",
  (host) => expect(check(`${host}:4168`)).toThrow("is not in Api.hosts"),
);

test("loopback addresses and listed hosts are allowed", () => {
  for (const host of ["localhost", "127.0.0.2:4168", "[::1]:4168", "0.0.0.0"]) check(host, ["0.0.0.0"])();
});
