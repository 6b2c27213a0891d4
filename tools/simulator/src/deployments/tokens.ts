import { ANONYMOUS } from "@dister/types/internal";
import { Application } from "../applications/application.ts";
import type { Route } from "../applications/connection.ts";
import type { World } from "../applications/world.ts";
import { SERVICE } from "./process.ts";

/** Turns access control on, and returns a token with the rule `run` for each name. The operators keep their rights without a token. */
export async function createRunTokens(
  world: World,
  routes: readonly Route[],
  names: readonly string[],
): Promise<Map<string, string>> {
  const firstCaller = new Application(world, "founder", routes);
  const root = await firstCaller.client.tokens.bootstrap();
  const admin = new Application(world, "admin", routes, root.secret);
  await admin.client.roles.set({ name: ANONYMOUS, rules: ["kv:read", "kv:write", "service:read", "service:write"] });
  const secrets = new Map<string, string>();
  for (const name of names) {
    const { secret } = await admin.client.tokens.create({ name, rules: [`run ${SERVICE}`] });
    secrets.set(name, secret);
  }
  await firstCaller.close();
  await admin.close();
  return secrets;
}
