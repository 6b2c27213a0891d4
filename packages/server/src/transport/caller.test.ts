import { Socket } from "node:net";
import type { DisterError } from "@dister/types";
import { expect, test } from "vitest";
import { clientAuthorizer } from "../dispatch/authorizer.ts";
import { RequestAuth } from "../dispatch/request-auth.ts";
import { identifyCaller } from "./caller.ts";

/** Only parsed. */
const REMOTE = "192.0.2.1";
const TOKEN = { authorization: "Bearer secret" };

const authorizerOf = (isUnencrypted: boolean) =>
  clientAuthorizer({ isUnencrypted, hasTokens: () => true, nameOf: async () => "team" });

test.each([
  ["a local request needs neither TLS nor a token", { remoteAddress: "::ffff:127.0.0.1" }, {}, {}, undefined],
  ["a token from another machine needs TLS", { remoteAddress: REMOTE }, TOKEN, {}, 403],
  ["a header cannot make a request local", { remoteAddress: REMOTE }, { "x-dister-forwarded": "loopback" }, {}, 403],
  ["a connection without an address is not local", {}, {}, {}, 403],
  [
    "another machine needs a token, even before the first exists",
    { remoteAddress: REMOTE, encrypted: true },
    {},
    {},
    401,
  ],
  ["another machine passes with TLS and a token", { remoteAddress: REMOTE, encrypted: true }, TOKEN, {}, undefined],
  ["Insecure accepts other machines", { remoteAddress: REMOTE }, {}, { insecure: true }, undefined],
  [
    "a client node forwards no token without TLS",
    { remoteAddress: "::1" },
    TOKEN,
    { authorizer: authorizerOf(true) },
    403,
  ],
])("%s", async (_name, connection, headers, options, status) => {
  const socket = Object.defineProperties(new Socket(), Object.getOwnPropertyDescriptors(connection));
  const control = { authorizer: authorizerOf(false), clock: { wallMs: () => 0 }, ...options };
  const auth = new RequestAuth(control, identifyCaller({ socket, headers }), "GET /api/v1/keys");
  expect(await auth.require([])?.catch((error: DisterError) => error.httpStatus)).toBe(status);
});

test.each([
  ["a program on loopback gets the default token", { remoteAddress: "::1" }, "default"],
  ["another machine does not get the default token, which Insecure would admit", { remoteAddress: REMOTE }, undefined],
  ["another machine with TLS does not get the default token", { remoteAddress: REMOTE, encrypted: true }, undefined],
])("%s", (_name, connection, secret) => {
  const socket = Object.defineProperties(new Socket(), Object.getOwnPropertyDescriptors(connection));
  expect(identifyCaller({ socket, headers: {} }, () => "default").secret).toBe(secret);
});
