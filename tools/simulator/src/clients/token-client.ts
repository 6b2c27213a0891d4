import { newToken } from "@dister/server/internal";
import type { Command } from "@dister/types";
import { ANONYMOUS, type Rule } from "@dister/types/internal";
import { GUARDED_PREFIX } from "../invariants/19-authorized-writes.ts";
import type { Cluster } from "../simulation/cluster.ts";
import type { Random } from "../simulation/random.ts";
import { type CallResult, call, checkedWrite, type Server } from "./call.ts";

const DIRECTORIES = [`${GUARDED_PREFIX}a/`, `${GUARDED_PREFIX}b/`];
const ROLE = "writer";

/** Turns on access control and changes tokens and a role, while a user writes with current and revoked tokens. */
export class TokenClient {
  readonly #cluster: Cluster;
  readonly #random: Random;
  /** The callers of the user, oldest first. */
  readonly #callers: { readonly id: string; readonly secret: string | undefined }[] = [
    { id: ANONYMOUS, secret: undefined },
  ];
  #isStopped = false;
  readonly done: Promise<unknown>;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#random = cluster.simulation.random("tokens");
    this.done = Promise.all([this.#administer(), this.#use()]);
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #administer(): Promise<void> {
    await this.#change(this.#newRules());
    await this.#change({ type: "tokenAdd", token: newToken(this.#random).token, isFirst: true });
    while (!this.#isStopped) {
      const rules = [this.#someRule()];
      const rights = this.#random.chance(0.7) ? { rules: [], roles: [ROLE] } : { rules, roles: [] };
      const { token, secret } = newToken(this.#random, { name: "user", expiresMs: 0, ...rights });
      await this.#change({ type: "tokenAdd", token, isFirst: false });
      this.#callers.push({ id: token.id, secret });
      while (this.#random.chance(0.6)) await this.#change(this.#newRules());
      await this.#change({ type: "tokenDelete", ids: [token.id] });
    }
  }

  /** Repeats a change until it is acknowledged. */
  async #change(command: Command): Promise<void> {
    while (!this.#isStopped) {
      await this.#cluster.simulation.sleep(this.#random.between(10, 150), "token admin sleeps");
      const { outcome } = await this.#call(({ member }) => member.gateway.write(command));
      if (outcome === "ok") return;
    }
  }

  #newRules(): Command {
    return { type: "roleSet", role: { name: ROLE, rules: [this.#someRule()] } };
  }

  #someRule(): Rule {
    return `kv:write ${this.#random.pick(DIRECTORIES)}`;
  }

  async #use(): Promise<void> {
    const { simulation } = this.#cluster;
    const writes: Promise<void>[] = [];
    // Concurrent, so that writes also wait at nodes without a leader while the rules change.
    while (!this.#isStopped) {
      await simulation.sleep(this.#random.between(5, 100), "token user sleeps");
      writes.push(this.#write(writes.length));
    }
    await Promise.all(writes);
  }

  async #write(number: number): Promise<void> {
    const { coverage } = this.#cluster.simulation;
    const { id, secret } = this.#random.chance(0.8) ? this.#callers.at(-1)! : this.#random.pick(this.#callers);
    const key = `${this.#random.pick(DIRECTORIES)}k`;
    const command = { type: "kvSet", pairs: [[key, `${id} ${number}`]] } as const;
    let isAuthorized = false;
    const result = await this.#call((server) => {
      const { authorization } = server.member.authorizer.authorize(secret, [{ right: "kv:write", name: key }]);
      isAuthorized = true;
      return checkedWrite(this.#cluster, server, { command, authorization });
    });
    if (result.outcome === "ok" && secret !== undefined) coverage.reached("write with a token");
    if (result.outcome !== "refused" || !isAuthorized) return;
    if (result.code === "DISTER_ERR_TOKEN") coverage.reached("token revoked during a write");
    if (result.code === "DISTER_ERR_RULES_CHANGED") coverage.reached("rules changed during a write");
  }

  #call<T>(action: (server: Server) => Promise<T>): Promise<CallResult<T>> {
    return call({ machine: this.#random.pick(this.#cluster.machines), random: this.#random }, action);
  }
}
