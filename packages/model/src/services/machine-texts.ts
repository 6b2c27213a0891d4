// What the command line and the console say about the services of a machine.

import type { OperationReply } from "@dister/types/internal";
import { NODE_CHECKS_SERVICE } from "./consul-catalog.ts";

type MachineView = OperationReply<"machine.list">["items"][number];

/** Returns a text such as `web 1/2` for each service: one of its two instances on the machine is in use. */
export function machineServices(services: MachineView["services"]): string[] {
  return services.map(({ name, inUse, instances }) => `${name} ${inUse}/${instances}`);
}

/** Returns a warning if a drain of the machine would leave a service without an instance in use. */
export function lastInstancesWarning({ name, services }: MachineView): string | undefined {
  const last = services.filter((one) => one.inUse > 0 && one.inUseElsewhere === 0 && one.name !== NODE_CHECKS_SERVICE);
  if (last.length === 0) return undefined;
  return `${name} runs the last instance in use of ${last.map((one) => one.name).join(", ")}. After the drain, callers will find no instance`;
}
