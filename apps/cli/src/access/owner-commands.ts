import type { OwnerHoldings } from "@dister/client";
import { countText } from "@dister/model/text";
import type { Command } from "commander";
import { examples } from "../session/help.ts";
import type { Session } from "../session/session.ts";
import { confirm } from "../terminal/confirm.ts";
import { printable } from "../terminal/table.ts";
import { ownersTable } from "./usage-table.ts";

/** `owner rm` gets a long time limit by default, because the node scans all keys of the cluster, and deletes the owner's keys in batches. */
const REMOVE_MS = 300_000;

export function addOwner(program: Command, session: Session): void {
  const owner = program
    .command("owner")
    .description("Show or delete what an owner holds; an owner is the name of a token");
  owner
    .command("ls")
    .description("List the resources that each owner uses, and its quota")
    .addHelpText("after", examples("dister owner ls"))
    .action(() =>
      session.read(async ({ client }) => {
        const data = await client.owners.list();
        return { data, text: ownersTable(data) };
      }),
    );
  owner
    .command("rm")
    .description("Delete the keys, instances, leases, and locks of an owner; what another name has written last stays")
    .argument("<name>", "Name of the owner; revoke its tokens first")
    .option("--dry-run", "Only show what the owner holds")
    .option("-y, --yes", "Do not ask for confirmation")
    .addHelpText("after", examples("dister owner rm shop --dry-run"))
    .action((name: string, { dryRun, yes }: { dryRun?: boolean; yes?: boolean }) =>
      session.write(async ({ client, timeoutMs = REMOVE_MS }) => {
        if (dryRun || (!yes && session.io.stdin.isTTY)) {
          const data = await client.owners.remove({ name, dryRun: true }, { timeoutMs });
          const text = holdingsText(`${name} holds`, data);
          if (dryRun) return { data, text };
          await confirm(`${text}\nDelete all of it, with the earlier versions of its keys?`, session.io);
        }
        const data = await client.owners.remove({ name }, { timeoutMs });
        const isEmpty =
          data.keys.count + data.instances.count + data.locks.count + data.leases + (data.kept?.count ?? 0) === 0;
        // Add a note if nothing was deleted. That is no error, because the command may be a repetition, but the name may also be
        // mistyped.
        return {
          data,
          text: holdingsText("deleted", data),
          ...(isEmpty && { note: "this owner holds nothing; see dister owner ls" }),
        };
      }),
    );
}

function holdingsText(heading: string, { keys, instances, locks, leases, kept }: OwnerHoldings): string {
  const names = ({ count, first }: typeof keys): string =>
    count === 0 ? "" : printable(`: ${first.join(", ")}${count > first.length ? ", …" : ""}`);
  const lines = Object.entries({ key: keys, instance: instances, lock: locks }).map(
    ([noun, held]) => countText(held.count, noun) + names(held),
  );
  const keptLine = kept?.count ? `\nkept, because another name has written them last${names(kept)}` : "";
  return [`${heading}:`, ...lines, countText(leases, "lease")].join("\n  ") + keptLine;
}
