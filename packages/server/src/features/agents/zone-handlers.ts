// The operations on zones. A zone has no record of its own: it consists of the machines and instances that name it.

import { compareText } from "@dister/model/collections";
import { NODE_CHECKS_SERVICE } from "@dister/model/consul-catalog";
import { hasZones, NO_ZONE, zoneCountsOf, zoneOfMachine } from "@dister/model/services";
import type { OperationReply } from "@dister/types/internal";
import type { Call, Handlers } from "../../dispatch/call.ts";
import { pageOf } from "../../dispatch/page.ts";
import { withPropagation } from "../services/handlers.ts";
import type { MachineParts } from "./handlers.ts";

type ZoneView = OperationReply<"zone.list">["items"][number];

interface Tally {
  machines: number;
  voters: number;
  readonly services: ZoneView["services"][number][];
}

export function zoneHandlers(parts: MachineParts): Handlers<"zone"> {
  const { state, reads, writes } = parts;
  return {
    "zone.list": async ({ query }, call) => {
      await reads.ready("local");
      const tallies = await talliesOf(parts, call);
      const names = hasZones(tallies) ? [...tallies.keys()].sort(compareText) : [];
      // The prefix keeps the cursor after the empty name from being empty.
      const { items, next } = pageOf(names, query, (name) => `zone ${name}`);
      const views = items.map((name): ZoneView => {
        const drain = state.zoneDrain(name);
        const mode = drain === undefined ? "active" : "draining";
        return { name, mode, ...(drain?.reason && { reason: drain.reason }), ...tallies.get(name)! };
      });
      return call.accept(reads.answer({ items: views, next, total: names.length }, "local"));
    },
    "zone.setMode": async ({ query: { name: zone, minWaitMs }, body: { mode, reason, force } }, call) => {
      const command = { type: "zoneMode", zone, mode, reason, ...(force && { isForced: true as const }) } as const;
      const written = await writes.writeAndReply(command, call);
      // A repeated drain changes nothing, but must wait for the same callers.
      const changes = state.instancesInZone(zone).map(({ service, instance }) => ({ service, id: instance.id, mode }));
      return withPropagation(parts.propagation, call, { written, changes, minWaitMs });
    },
  };
}

async function talliesOf({ state, members }: MachineParts, call: Call): Promise<Map<string, Tally>> {
  const tallies = new Map<string, Tally>();
  const of = (zone = NO_ZONE): Tally =>
    tallies.getOrInsertComputed(zone, () => ({ machines: 0, voters: 0, services: [] }));
  for (const machine of state.machines()) of(zoneOfMachine(machine)).machines++;
  for (const { name, voter } of members()) {
    const machine = state.machine(name);
    if (machine === undefined) of(NO_ZONE).machines++;
    if (voter) of(zoneOfMachine(machine)).voters++;
  }
  const policy = call.auth.confirm();
  for (const service of state.services()) {
    const { name } = service;
    if (name === NODE_CHECKS_SERVICE || !policy.allows({ right: "service:read", name }, state)) continue;
    for (const [zone, count] of zoneCountsOf(service)) of(zone).services.push({ name, ...count });
    if (call.isBusy) await call.turn();
  }
  return tallies;
}
