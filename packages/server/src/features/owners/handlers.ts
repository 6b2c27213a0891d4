import { instanceKey } from "@dister/model/services";
import { LIMITS, type StateReader } from "@dister/types";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { pageOf } from "../../dispatch/page.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Reads } from "../../gateway/reads.ts";
import { fullestOwners } from "./fullest-owners.ts";

/** Maximum number of names of each kind (keys, instances, locks) in the reply of `owner.remove`. */
const NAMES_MAX = 20;

interface OwnerParts {
  readonly state: StateReader;
  readonly reads: Reads;
  readonly writes: Writes;
}

export function ownerHandlers({ state, reads, writes }: OwnerParts): Handlers<"owner"> {
  /**
   * Generates the keys of an owner in batches. It reads all keys, a page in each turn. The pages leave out the reserved keys,
   * which belong to their service and must outlast the token that wrote them.
   */
  async function* keysOf(owner: string, call: Call): AsyncGenerator<string[]> {
    let keys: string[] = [];
    for (let after: string | undefined = ""; after !== undefined;) {
      await call.turn();
      call.signal.throwIfAborted();
      const page = state.kvPage({ prefix: "", after, limit: LIMITS.pageKeysMax });
      after = page.at(-1)?.key;
      keys.push(...page.filter((record) => record.owner === owner).map(({ key }) => key));
      if (keys.length < (after === undefined ? 1 : LIMITS.pageKeysMax)) continue;
      yield keys;
      keys = [];
    }
  }

  return {
    "owner.list": async ({ query }) => {
      await reads.ready("linearizable");
      return pageOf(fullestOwners(state), query);
    },
    "owner.remove": async ({ query: { name: owner, dryRun } }, call) => {
      if (dryRun) call.auth.changed = ["(dry run)"];
      const held = { ...holdingsOf(state, owner), keys: summary([]) };
      for await (const keys of keysOf(owner, call)) {
        held.keys = { count: held.keys.count + keys.length, first: summary([...held.keys.first, ...keys]).first };
        if (!dryRun) await writes.write({ type: "ownerRemove", owner, keys }, call);
      }
      if (dryRun) return held;
      while ((await writes.write({ type: "ownerRemove", owner, keys: [] }, call)).changed > 0)
        call.signal.throwIfAborted();
      return held;
    },
  };
}

function holdingsOf(state: StateReader, owner: string) {
  const instances = state
    .services()
    .flatMap(({ name: service, instances }) =>
      instances.filter((one) => one.owner === owner).map(({ id }) => instanceKey({ service, id })),
    );
  const locks = state
    .locks()
    .filter(
      ({ claims, delayOwner }) =>
        delayOwner === owner || claims.some(({ lease }) => state.lease(lease)?.owner === owner),
    );
  return {
    instances: summary(instances),
    locks: summary(locks.map(({ name }) => name)),
    leases: state.usage(owner).used.leases,
  };
}

function summary(names: readonly string[]) {
  return { count: names.length, first: names.slice(0, NAMES_MAX) };
}
