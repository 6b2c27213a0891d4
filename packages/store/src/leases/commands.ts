import { compareText } from "@dister/model/collections";
import { LIMITS } from "@dister/types";
import type { LeaseCommand, LeaseEndCommand, LeaseOptions } from "@dister/types/internal";
import { InvalidValue } from "../codec/bytes.ts";
import { choice, flag, refine, uint } from "../codec/codec.ts";
import { list, struct } from "../codec/composite.ts";
import { type ApplyContext, type CommandDefinitions, Rejection } from "../core/command.ts";
import { Demand } from "../core/ledger.ts";
import { startCheckTimers } from "../services/check-deadlines.ts";
import {
  addLease,
  countLease,
  endLeases,
  type LeasesState,
  lockChanged,
  renewLeases,
  startLeaseTimers,
} from "./lease-changes.ts";
import { AGENT_OPTIONS, LEASE_BYTES_MAX, LEASE_OPTIONS } from "./table.ts";

const NEW_LEASE = refine(
  struct<LeaseOptions>({ ...LEASE_OPTIONS, ...AGENT_OPTIONS }),
  ({ name = "", instances = [] }) => {
    const bytes = Buffer.byteLength(
      name + instances.map(({ service, id, check = "" }) => service + id + check).join(""),
    );
    if (bytes > LEASE_BYTES_MAX) throw new InvalidValue(`names of ${bytes} bytes`, `at most ${LEASE_BYTES_MAX}`);
  },
);

export const LEASE_COMMANDS: CommandDefinitions<LeaseCommand["type"], LeasesState> = {
  leaseAdd: {
    tag: 15,
    codec: struct({ lease: NEW_LEASE }),
    grows: "nothing",
    apply({ lease }, context) {
      const demand = new Demand();
      countLease(demand, { ...lease, ...(context.caller && { owner: context.caller }) }, 1);
      demand.assertRoom(context, { mayUseReserve: true });
      addLease(context, lease);
      return 1;
    },
  },
  leaseEnd: {
    tag: 10,
    codec: struct({ leases: list(uint(), LIMITS.leasesPerWriteMax), isExpiry: flag }),
    grows: "nothing",
    apply: endLeasesAndDelays,
  },
  leaseRenew: {
    tag: 17,
    codec: struct({ leases: list(uint(), LIMITS.leasesPerWriteMax) }),
    grows: "nothing",
    apply: ({ leases }, context) => renewLeases(context, leases),
  },
  timersStart: {
    tag: 18,
    codec: struct({ kind: choice(["leases", "checks"] as const) }),
    grows: "nothing",
    apply: ({ kind }, context) => (kind === "leases" ? startLeaseTimers(context) : startCheckTimers(context)),
  },
};

/** @returns the number of ended leases and ended delays of locks. */
function endLeasesAndDelays(
  { leases, isExpiry }: Omit<LeaseEndCommand, "type">,
  context: ApplyContext<LeasesState>,
): number {
  const { state } = context;
  const count = leases.reduce((sum, id) => sum + state.leasedKeys.count(id) + state.services.countOfLease(id), 0);
  if (leases.length > 1 && !isExpiry && count > LIMITS.keysPerWriteMax) {
    const allowed = `leases with at most ${LIMITS.keysPerWriteMax} keys and instances together`;
    throw new Rejection("DISTER_ERR_INVALID", { field: "leases", got: `${count} keys and instances`, allowed });
  }
  const ended = [...new Set(leases)].flatMap((id) => state.leases.get(id) ?? []);
  endLeases(context, ended, isExpiry ? "expiry" : "release");
  const due = state.locks.due(state.logTimeMs).sort(compareText);
  for (const name of due) lockChanged(context, name, state.locks.endDelay(name, state));
  return ended.length + due.length;
}
