import type { MachineView, NodeView } from "@dister/client";
import { lastInstancesWarning } from "@dister/model/services";
import { bytesText, commandLine } from "@dister/model/text";
import { client, denied, health } from "../live/session.ts";
import type { Status } from "../model/status.ts";
import type { Action } from "./action.ts";

export function transferLeadership({ id, name }: NodeView): Action {
  return {
    verb: "Make leader",
    title: `Transfer leadership to ${name}?`,
    effect: "Writes wait until the transfer is complete.",
    disabledReason: denied("operate"),
    command: () => commandLine("leader transfer", id),
    run: () => client.transferLeadership(id).then(() => `Started the transfer to ${name}`),
  };
}

export function removeMember({ id, name }: NodeView): Action {
  return {
    verb: "Remove",
    title: `Remove ${name} from the cluster?`,
    effect: "It stops serving, and can join again only after a reset of its data.",
    disabledReason: denied("operate"),
    isDestructive: true,
    command: () => commandLine("node rm", id),
    run: () => client.nodes.remove(id).then(() => `Removed ${name}`),
  };
}

/** Drains a machine, or resumes it. */
export function toggleMachine(machine: MachineView): Action {
  const { name, mode } = machine;
  const [verb, method] = mode === "active" ? (["Drain", "drain"] as const) : (["Resume", "resume"] as const);
  return {
    verb,
    title: `${verb} ${name}?`,
    effect:
      mode === "active"
        ? "Callers stop using its instances until you resume it, even after a reboot."
        : "Callers use its instances again as long as their checks pass.",
    disabledReason:
      denied("operate") ??
      (machine.zoneDrained && `Its zone is drained. Run ${commandLine("node resume", { zone: machine.zone })} first`),
    warning: () => lastInstancesWarning(machine),
    command: () => commandLine(method === "drain" ? "node drain" : "node resume", name),
    async run() {
      const { acknowledged, pending } = (await client.nodes[method](name, { waitMs: 5_000 })).propagation!;
      return `${verb} of ${name} acknowledged by ${acknowledged} of ${acknowledged + pending.length} nodes and callers`;
    },
  };
}

export function saveBackup(status: Status | undefined): Action {
  const consistency = health.value?.ready ? "linearizable" : "local";
  const file = `dister-${new Date().toISOString().slice(0, 10)}.backup`;
  return {
    verb: "Save backup",
    title: "Save a backup?",
    effect:
      consistency === "local"
        ? "Downloads the state of this node, which may lack the newest writes."
        : "Downloads the state of the cluster with all values. Writes continue meanwhile.",
    disabledReason:
      denied("admin") ?? (status && "client" in status ? "Available only in the console of a server" : undefined),
    command: () => commandLine("snapshot save", consistency === "local" ? { consistency } : {}, file),
    async run() {
      const { chunks } = await client.snapshot({ consistency });
      const parts: BlobPart[] = [];
      for await (const chunk of chunks) parts.push(chunk as Uint8Array<ArrayBuffer>);
      const blob = new Blob(parts);
      const href = URL.createObjectURL(blob);
      Object.assign(document.createElement("a"), { href, download: file }).click();
      setTimeout(() => URL.revokeObjectURL(href), 60_000);
      return `Downloaded ${file} (${bytesText(blob.size)})`;
    },
  };
}
