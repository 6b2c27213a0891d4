import { commandLine } from "@dister/model/text";
import {
  ANONYMOUS,
  OWNER_STATE_PART_MAX,
  type OwnerUsage,
  QUOTA_WARNING_PART,
  RESOURCE_NAMES,
  RESOURCES,
  type Resource,
} from "@dister/types/internal";

const MIB = 1024 * 1024;
/** The suggested quota is this many times the present one. */
const GROWTH = 1.5;

const DELETE = "Writes beyond it are refused. Run `dister owner ls` to see what fills it, and delete some of that";

/** The advice for several owners. */
export const QUOTAS_ADVICE: string = `${DELETE}, or raise the quota with \`dister token create NAME --quota RESOURCE=AMOUNT\`.`;

/** Says what to do about an owner that is near its quota, with the command that raises each resource that is nearly used up. */
export function quotaAdvice({ owner, used, quota }: OwnerUsage, stateBytesMax: number): string {
  if (owner === null) return `${DELETE}.`;
  const full = RESOURCE_NAMES.filter(
    (resource) =>
      RESOURCES[resource].atQuota === "refuse" && used[resource] >= QUOTA_WARNING_PART * Math.max(1, quota[resource]),
  );
  const raised = (resource: Resource): number => Math.ceil(GROWTH * Math.max(used[resource], quota[resource]));
  const option = { quota: full.map((resource) => `${resource}=${amountText(resource, raised(resource))}`).join(",") };
  const command =
    owner === ANONYMOUS
      ? commandLine("role set", owner, "RULE...", option)
      : commandLine("token create", owner, option);
  const needsRoom = full.includes("bytes") && raised("bytes") > Math.ceil(OWNER_STATE_PART_MAX * stateBytesMax);
  const room = needsRoom ? " To leave room for others, first raise State.bytesMax on all servers." : "";
  return `${DELETE}, or raise the quota with \`${command}\`.${room}`;
}

function amountText(resource: Resource, amount: number): string {
  return /bytes$/i.test(resource) && amount >= MIB ? `${Math.ceil(amount / MIB)}MiB` : String(amount);
}
