import type { BalanceOptions, Client, Instance } from "@dister/client";
import { originalInstance } from "@dister/model/original-names";
import type { BalanceCandidate } from "@dister/types/internal";
import { writtenAddress } from "@dister/types/internal/addresses";
import { InvalidArgumentError } from "commander";
import { withMetadata } from "../session/with-metadata.ts";
import { EXIT } from "../terminal/exit-code.ts";
import { indented, type Reply, withMetadataText } from "../terminal/output.ts";
import { type Column, printable } from "../terminal/table.ts";
import { tableReply } from "../terminal/table-reply.ts";

/** Options of `service balance`. */
export interface BalanceRequest extends Omit<BalanceOptions, "tags"> {
  readonly tag?: readonly string[];
  /** If set, the command returns a list of up to this many distinct instances, instead of a single instance. */
  readonly count?: number;
}

/** Formats the chosen instance, or the list that `--count` has asked for. */
export type ChoiceText = (chosen: Instance | Instance[]) => string;

/** One address on each line. An instance without an address is shown by its id. */
export const addressesText: ChoiceText = (chosen) =>
  [chosen]
    .flat()
    .map(({ id, host, port }) => printable(host === undefined ? id : writtenAddress(host, port)))
    .join("\n");

/** The JSON of the legacy command `balance`, in the words of 2018. */
export const originalText: ChoiceText = (chosen) =>
  indented(Array.isArray(chosen) ? chosen.map(originalInstance) : originalInstance(chosen)).text;

/** Picks one healthy instance of a service by load balancing, or up to `count` instances. */
export async function balance(
  client: Client,
  name: string,
  { textOf, ...request }: BalanceRequest & { readonly textOf: ChoiceText },
): Promise<Reply> {
  const { count, ...options } = checked(request);
  const { value, metadata } = await withMetadata<Instance | Instance[]>((onMetadata) =>
    count === undefined
      ? client.balance(name, { ...options, onMetadata })
      : client.balanceMany(name, count, { ...options, onMetadata }),
  );
  return withMetadataText({ data: value, text: textOf(value) }, metadata);
}

/** Chooses instances, and shows every candidate with its weight or the reason for its exclusion. */
export async function explainBalance(client: Client, name: string, request: BalanceRequest): Promise<Reply> {
  const options = checked(request);
  const { value, metadata } = await withMetadata((onMetadata) =>
    client.explainBalance(name, { ...options, onMetadata }),
  );
  const { policy, candidates, draws, chosen, zone } = value;
  const columns: Column[] = [
    { title: "Id" },
    { title: "Address" },
    { title: "Weight", align: "right" },
    { title: "Effective", align: "right" },
    { title: `Result (${policy})` },
  ];
  const below = zone === undefined ? draws : [printable(zone.summary), ...draws];
  const reply = tableReply({ data: value, columns, rows: candidates.map(rowOf), below, metadata });
  // Without an eligible instance, the exit code is the same as without `--explain`.
  return { ...reply, exitCode: chosen.length === 0 ? EXIT.failed : EXIT.done };
}

/** @throws CommanderError for options that do not match, before a request is sent. */
function checked({ tag, ...request }: BalanceRequest): BalanceOptions & Pick<BalanceRequest, "count"> {
  const { policy = "weighted", key, prefer } = request;
  if (policy === "hash" && (key === undefined || key === "")) {
    throw new InvalidArgumentError("--policy hash requires --key");
  }
  if (policy !== "hash" && key !== undefined) {
    throw new InvalidArgumentError(`--key requires --policy hash, got ${policy}`);
  }
  if (policy !== "first" && prefer !== undefined) {
    throw new InvalidArgumentError(`--prefer requires --policy first, got ${policy}`);
  }
  return { ...request, ...(tag && { tags: tag }) };
}

function rowOf({ id, host, port, weight, effectiveWeight, summary }: BalanceCandidate): string[] {
  const effective = String(Number(effectiveWeight.toFixed(2)));
  return [id, host === null ? "-" : writtenAddress(host, port), String(weight), effective, summary];
}
