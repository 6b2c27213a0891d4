import type { Client, InstanceChecks } from "@dister/client";
import { reportedNote, START_NOTES } from "@dister/model/services";
import { PROCESSES_CHECK } from "../records/report.ts";

export interface ListingListener {
  /** Called after each change of the instance's state, which may mean that the instance has a new lease. */
  onState(state: string | undefined): void;
  /** Receives a line for the log. The same line can come again. */
  onLine(line: string): void;
}

/** Watches the state in which the cluster lists an instance. A firewall can make it differ from what its machine sees. */
export async function watchListing(
  client: Client,
  { service, id, signal }: { readonly service: string; readonly id: string; readonly signal: AbortSignal },
  listener: ListingListener,
): Promise<void> {
  let lastState: string | undefined;
  for await (const { entries } of client.watchState({ service }, { signal })) {
    const event = entries.get(`${service}/${id}`);
    const state = event?.type === "instance" ? event.instance?.state : undefined;
    if (state !== lastState) listener.onState(state);
    lastState = state;
    // Read the cause each time the watch yields, about every ten seconds, because the cause can change while the state stays
    // the same.
    if (state === "critical") {
      const { instances } = await client.services.checks(service, { signal });
      const cause = causeOf(instances.find((one) => one.id === id));
      if (cause !== undefined) listener.onLine(`the cluster lists ${id} as critical: ${cause}`);
    } else if (state !== undefined && state !== "unknown" && state !== "absent") {
      listener.onLine(`the cluster lists ${id} as ${state}`);
    }
  }
}

/** Says why an instance is critical; undefined if that is unknown, or if its processes are only starting. */
function causeOf(instance: InstanceChecks | undefined): string | undefined {
  if (instance?.machineChecks) return "a check of its machine does not pass";
  const failed = instance?.checks.findLast((check) => check.state === "critical");
  const observer = failed?.observers.find((one) => one.state === "critical");
  const output = reportedNote(observer?.output ?? "");
  if (failed === undefined || output === START_NOTES.starting) return undefined;
  return failed.id === PROCESSES_CHECK ? output : `it cannot reach the proxy (${output}). Is a firewall in the way?`;
}
