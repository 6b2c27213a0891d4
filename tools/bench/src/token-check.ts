import { randomBytes } from "node:crypto";
import { MemberAuthorizer } from "../../../packages/server/src/dispatch/authorizer.ts";
import { RequestAuth } from "../../../packages/server/src/dispatch/request-auth.ts";
import { newToken } from "../../../packages/server/src/dispatch/token-secret.ts";
import { identifyCaller } from "../../../packages/server/src/transport/caller.ts";
import { open } from "./client.ts";
import { fill, load } from "./load.ts";
import { System } from "./systems.ts";

/** Compares the access control of a read with its whole CPU time. Two clusters differ by more than that from noise alone. */
const CHECKS = 500_000;

const rules = Array.from({ length: 10 }, (_, at) => `kv:read team${at}/` as const);
const { token, secret } = newToken(
  { bytes: randomBytes },
  { name: "team", rules, roles: [], expiresMs: 2 * Date.now() },
);
const access = { rulesIndex: 1, tokens: new Map([[token.id, token]]), roles: new Map() };
const state = {
  access: () => access,
  lease: () => undefined,
  leaseHoldings: () => ({ keys: [], services: [] }),
  appliedLogId: () => 0,
};
const clock = { wallMs: Date.now };
const control = {
  authorizer: new MemberAuthorizer({ state, clock, readBarrier: async () => undefined, hasOldRules: () => false }),
  clock,
};

const system = await System.dister("dister", { nodes: 1 });
try {
  await fill(system, 10_000);
  await load(system, "local-get", 64, 3);
  const { cpuUs } = await load(system, "local-get", 64, 3);
  const request = { socket: await open(system.ports[0]!), headers: { authorization: `Bearer ${secret}` } };
  const startMs = performance.now();
  for (let count = 0; count < CHECKS; count++) {
    const auth = new RequestAuth(control, identifyCaller(request), "GET /kv");
    await auth.require([{ right: "kv:read", name: "team9/key" }]);
    auth.confirm();
  }
  const checkUs = ((performance.now() - startMs) * 1_000) / CHECKS;
  const percent = ((100 * checkUs) / cpuUs).toFixed(1);
  console.log(
    `a token with ten rules: ${checkUs.toFixed(2)} us, ${percent} % of a local read (${cpuUs.toFixed(0)} us)`,
  );
  request.socket.destroy();
} finally {
  await system.stop();
}
