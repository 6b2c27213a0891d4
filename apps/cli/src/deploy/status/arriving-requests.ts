// After a drain, finds out whether the proxies of `dister run` still get requests. A balancer such as nginx does not ask the
// cluster, so it acknowledges nothing.

import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "@dister/client";
import { serviceOfProcess } from "@dister/model/deploys";
import { countText, durationText } from "@dister/model/text";
import type { Drain } from "../../session/applications.ts";
import { EXIT } from "../../terminal/exit-code.ts";
import type { Reply } from "../../terminal/output.ts";
import { printable } from "../../terminal/table.ts";
import { readAllLocally } from "./applications.ts";

/** An instance that is out of use reports its counts every second, so the first look waits for a fresh report. */
const REPORT_MS = 1_500;
/** An instance is quiet after this time without a request. */
const QUIET_MS = 3_000;
const ADVICE =
  "A balancer that does not ask dister still sends them. Let it check /.dister/health, which now fails there, or take the machine out of its list.";

/** Adds to the reply of a drain whether requests still arrive. It waits for their end for at most `waitMs`. */
export async function withArrivals(reply: Reply, client: Client, { isDrained, waitMs }: Drain): Promise<Reply> {
  const look = async (): Promise<Map<string, number>> => {
    const totals = (await readAllLocally(client)).flatMap(({ application: { service, instances } }) =>
      instances
        .filter(({ report }) => report?.traffic !== undefined)
        .filter(({ type, id, host, local }) =>
          isDrained({ service: serviceOfProcess(service, type), id, address: local ?? host }),
        )
        .map(({ name, report }) => [`${service} on ${name}`, report!.traffic!.total.requests] as const),
    );
    return new Map(totals);
  };
  // The drain is stored, so a token that may not read the reports changes nothing about its result.
  if (waitMs === 0 || (await look().catch(() => new Map())).size === 0) return reply;
  await sleep(REPORT_MS);
  const endMs = performance.now() + waitMs;
  let arrivals: { name: string; requests: number }[];
  do {
    const before = await look();
    await sleep(QUIET_MS);
    const counts = [...(await look())].map(([name, total]) => ({
      name,
      requests: total - (before.get(name) ?? total),
    }));
    arrivals = counts.filter(({ requests }) => requests > 0);
  } while (arrivals.length > 0 && performance.now() + QUIET_MS < endMs);

  const data = { ...(reply.data as object), arrivals };
  const period = `in the last ${durationText(QUIET_MS)}`;
  if (arrivals.length === 0) return { ...reply, data, text: `${reply.text}\nNo request has arrived there ${period}.` };
  const lines = arrivals.map(({ name, requests }) =>
    printable(`warning: ${name} got ${countText(requests, "request")} ${period}`),
  );
  return { ...reply, data, text: [reply.text, ...lines, ADVICE].join("\n"), exitCode: EXIT.notPropagated };
}
