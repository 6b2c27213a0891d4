import { heirOf } from "@dister/model/access";
import { instanceKey } from "@dister/model/services";
import { HAND_OVER_VERSION } from "@dister/store/internal";
import { LIMITS, type ServiceInstance, type StateReader } from "@dister/types";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { indexedPageOf, numericCursor } from "../../dispatch/page.ts";
import type { Writes } from "../../dispatch/writes.ts";
import type { Reads } from "../../gateway/reads.ts";
import type { HasStateVersion } from "../../gateway/state-version.ts";

/** Maximum number of names of each kind (keys, instances, locks) in the reply of `owner.remove`. */
const NAMES_MAX = 20;

/** A key or an instance, and the name that gets it instead of its removal. */
interface Owned {
  readonly name: string;
  readonly heir: string | undefined;
}

interface OwnerParts {
  readonly state: StateReader;
  readonly reads: Reads;
  readonly writes: Writes;
  readonly hasStateVersion: HasStateVersion;
}

export function ownerHandlers({ state, reads, writes, hasStateVersion }: OwnerParts): Handlers<"owner"> {
  /**
   * Generates the keys of an owner in batches. It reads a page in each turn. The pages leave out the reserved keys,
   * which belong to their service and must outlast the token that wrote them.
   */
  async function* keysOf(owner: string, call: Call): AsyncGenerator<Owned[]> {
    let keys: Owned[] = [];
    for (let after: string | undefined = ""; after !== undefined;) {
      await call.turn();
      call.signal.throwIfAborted();
      const { records, next } = state.kvOfOwner({ owner, after, readMax: LIMITS.pageKeysMax });
      after = next;
      keys.push(...records.map((record) => ({ name: record.key, heir: lastingHeirOf(state, record) })));
      if (keys.length < (after === undefined ? 1 : LIMITS.pageKeysMax)) continue;
      yield keys;
      keys = [];
    }
  }

  return {
    "owner.list": async ({ query }) => {
      await reads.ready("linearizable");
      const start = numericCursor(query.after) ?? 0;
      const ranked = state
        .owners()
        .drop(start)
        .map((owner, at) => ({ owner, position: start + at }));
      const { items, next } = indexedPageOf(ranked, query, ({ position }) => position);
      return { items: items.map(({ owner }) => state.usage(owner)), next };
    },
    "owner.remove": async ({ query: { name: owner, dryRun } }, call) => {
      if (dryRun) call.auth.changed = ["(dry run)"];
      const handsOver = await hasStateVersion(HAND_OVER_VERSION);
      const held = { ...holdingsOf(state, owner), keys: summary([]), instances: summary([]), kept: summary([]) };
      const count = (kind: "keys" | "instances", records: readonly Owned[]): void => {
        for (const { name, heir } of records) {
          const counted = handsOver && heir !== undefined ? held.kept : held[kind];
          if (counted.count++ < NAMES_MAX) counted.first.push(name);
        }
      };
      count("instances", instancesOf(state, owner));
      for await (const keys of keysOf(owner, call)) {
        count("keys", keys);
        if (!dryRun) await writes.write({ type: "ownerRemove", owner, keys: keys.map(({ name }) => name) }, call);
      }
      if (dryRun) return held;
      while ((await writes.write({ type: "ownerRemove", owner, keys: [] }, call)).changed > 0)
        call.signal.throwIfAborted();
      return held;
    },
  };
}

/** A record has no heir if it goes with a lease of its owner, because the removal ends that lease. */
function lastingHeirOf(
  state: StateReader,
  record: Pick<ServiceInstance, "owner" | "author" | "lease">,
): string | undefined {
  const lease = record.lease === undefined ? undefined : state.lease(record.lease);
  return lease !== undefined && lease.owner === record.owner && !lease.keepsKeys ? undefined : heirOf(record);
}

function instancesOf(state: StateReader, owner: string): Owned[] {
  return state.instancesOfOwner(owner).map(({ service, instance }) => ({
    name: instanceKey({ service, id: instance.id }),
    heir: lastingHeirOf(state, instance),
  }));
}

function holdingsOf(state: StateReader, owner: string) {
  return { locks: summary(state.locksOfOwner(owner)), leases: state.usage(owner).used.leases };
}

function summary(names: readonly string[]) {
  return { count: names.length, first: names.slice(0, NAMES_MAX) };
}
