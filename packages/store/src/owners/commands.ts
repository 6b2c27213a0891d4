import { compareText } from "@dister/model/collections";
import { instanceKey } from "@dister/model/services";
import { type Lease, LIMITS } from "@dister/types";
import { type OwnerRemoveCommand, stateVersionOf } from "@dister/types/internal";
import { list, struct } from "../codec/composite.ts";
import type { ApplyContext, CommandDefinitions } from "../core/command.ts";
import { KEY, NAME } from "../core/fields.ts";
import { deleteKeys } from "../keys/key-changes.ts";
import {
  dependentCount,
  endLeases,
  KEPT_DELAY_VERSION,
  type LeasesState,
  lockChanged,
} from "../leases/lease-changes.ts";
import { deleteMachine } from "../machines/commands.ts";
import type { RequestIds } from "../requests/request-ids.ts";
import { deleteInstances, deleteServices } from "../services/apply-services.ts";
import { nameOf } from "../services/services.ts";
import { handOverKeys, handOverServices, handOverVersions } from "./hand-over.ts";

type OwnersState = LeasesState & { readonly requests: RequestIds };
type Context = ApplyContext<OwnersState>;

/**
 * How many records one `ownerRemove` command removes. It removes more if they must go together, such as the keys of one lease.
 * Earlier versions of keys are an exception: one command removes all of them.
 */
const STEP_RECORDS = 1_000;
/** How many machines one command removes. The number is low, because each machine's instances are removed with it. */
const STEP_MACHINES = 20;
/** How long the delays of a removed owner still last. Its programs get time to stop, but it cannot block a lock for a day. */
const DELAY_MS_MAX = 60_000;

/**
 * The steps that remove an owner's records. Each step removes one batch, and returns 0 if it found nothing. The order matters,
 * because a step can leave records behind that a later step removes.
 */
const STEPS = [
  handOverServices,
  endSomeLeases,
  shortenSomeDelays,
  deleteSomeInstances,
  deleteSomeMachines,
  deleteSomeServices,
  handOverVersions,
  forgetAllVersions,
  forgetSomeRequests,
];

export const OWNER_COMMANDS: CommandDefinitions<OwnerRemoveCommand["type"], OwnersState> = {
  ownerRemove: {
    tag: 20,
    codec: struct({ owner: NAME, keys: list(KEY, LIMITS.keysPerWriteMax) }),
    grows: "nothing",
    apply({ owner, keys }, context) {
      const isOwn = (key: string): boolean => context.state.keys.get(key)?.owner === owner;
      handOverKeys(context, owner, keys);
      if (keys.length > 0) return deleteKeys(context, keys.filter(isOwn));
      return STEPS.reduce((changed, step) => changed || step(context, owner), 0);
    },
  },
};

function endSomeLeases(context: Context, owner: string): number {
  const { state } = context;
  const own = state.leases.ofOwner(owner);
  const ended: Lease[] = [];
  let records = 0;
  for (const lease of own) {
    records += 1 + dependentCount(state, lease.id);
    if (records > STEP_RECORDS && ended.length > 0) break;
    ended.push(lease);
  }
  endLeases(context, ended, "removal");
  return ended.length;
}

function shortenSomeDelays(context: Context, owner: string): number {
  const { state } = context;
  const names = state.locks.delayedBy(owner).sort(compareText).slice(0, STEP_RECORDS);
  const isKept = stateVersionOf(state.membership) >= KEPT_DELAY_VERSION;
  for (const name of names) {
    const lock = isKept
      ? state.locks.disownDelay(name, state.logTimeMs + DELAY_MS_MAX)
      : state.locks.endDelay(name, state);
    lockChanged(context, name, lock);
  }
  return names.length;
}

function deleteSomeInstances(context: Context, owner: string): number {
  const names = context.state.services.ofOwner(owner).map(nameOf);
  const keyed = names.map((name) => ({ name, key: instanceKey(name) })).sort((a, b) => compareText(a.key, b.key));
  return deleteInstances(
    context,
    keyed.slice(0, STEP_RECORDS).map(({ name }) => name),
  );
}

function deleteSomeMachines(context: Context, owner: string): number {
  const own = context.state.machines.ofOwner(owner);
  return own.slice(0, STEP_MACHINES).reduce((count, machine) => count + deleteMachine(context, machine), 0);
}

/** Deletes a batch of the owner's empty services. A service stays while it contains instances of other owners. */
function deleteSomeServices(context: Context, owner: string): number {
  const empty = context.state.services.recordsOfOwner(owner).filter(({ instances }) => instances.size === 0);
  return deleteServices(
    context,
    empty.slice(0, STEP_RECORDS).map(({ record }) => record.name),
  );
}

/** Forgets all earlier versions of keys that count against the owner. Unlike the other steps, this step has no batch size. */
function forgetAllVersions({ state }: Context, owner: string): number {
  let count = 0;
  while (state.ledger.used(owner).versions > 0) count += state.versions.removeOldest(owner);
  return count;
}

/**
 * Forgets a batch of the owner's request ids. Returns 0 once none are left, even if it removed some: an owner that ends itself
 * adds a request id with each command, and would otherwise never finish.
 */
function forgetSomeRequests({ state }: Context, owner: string): number {
  let count = 0;
  while (state.ledger.used(owner).requestBytes > 0) {
    if (count >= STEP_RECORDS) return count;
    count += state.requests.removeOldest(owner);
  }
  return 0;
}
