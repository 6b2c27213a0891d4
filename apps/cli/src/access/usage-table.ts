import { bytesText } from "@dister/model/text";
import { type AccountUse, fullness, type OwnerUsage, RESOURCE_NAMES } from "@dister/types/internal";
import { formatTable } from "../terminal/table.ts";

/** A resource of a node is shown only if at least this fraction of it is in use. */
const SHOWN_PART_MIN = 0.01;

/** Formats a table of how much of each resource each owner (a token name) uses, next to that owner's limit. */
export function ownersTable(owners: readonly OwnerUsage[]): string {
  const columns = ["Full", ...RESOURCE_NAMES].map((name) => ({ title: titleOf(name), align: "right" }) as const);
  const rows = owners.map((usage) => [
    usage.owner ?? "(none)",
    `${Math.floor(100 * fullness(usage))} %`,
    ...RESOURCE_NAMES.map((resource) => useText(resource, usage.used[resource], usage.quota[resource])),
  ]);
  return formatTable([{ title: "Owner" }, ...columns], rows);
}

/**
 * Formats a table of a node's resources, with the total use and the largest caller of each. Returns undefined if all use is
 * negligible.
 */
export function callersTable(callers: readonly AccountUse[]): string | undefined {
  const totals = callers.filter(({ caller }) => caller === "(all)");
  const rows = totals.flatMap((all) => {
    const { resource } = all;
    const [largest] = callers.filter((use) => use.resource === resource && use !== all).sort((a, b) => b.used - a.used);
    if (largest === undefined || all.used < all.allowed * SHOWN_PART_MIN) return [];
    return [
      [
        titleOf(resource),
        useText(resource, all.used, all.allowed),
        largest.caller,
        useText(resource, largest.used, largest.allowed),
      ],
    ];
  });
  if (rows.length === 0) return undefined;
  const right = (title: string) => ({ title, align: "right" }) as const;
  return formatTable(
    [{ title: "This node" }, right("All callers"), { title: "Largest caller" }, right("Its use")],
    rows,
  );
}

function useText(resource: string, used: number, allowed: number): string {
  const amounts = allowed === Number.MAX_SAFE_INTEGER ? [used] : [used, allowed];
  return amounts.map(/bytes$/i.test(resource) ? bytesText : String).join(" / ");
}

/** `requestBytes` becomes `Request bytes`. */
function titleOf(name: string): string {
  return name[0]!.toUpperCase() + name.slice(1).replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
}
