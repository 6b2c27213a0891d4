import type { WatchEvent, WatchState } from "@dister/types/internal";
import type { ServiceItem } from "../peers/subscription-messages.ts";
import { type Forwarder, replyData } from "./forwarder.ts";
import { SharedReads } from "./shared-requests.ts";
import { StateCopy } from "./state-copy.ts";

/**
 * Reads what one question of DNS needs at a server, and keeps nothing. It serves while the followed server cannot serve a
 * subscription: because its account is full, or because it runs an older release.
 */
export class ForwardedCatalogs {
  readonly #forwarder: Pick<Forwarder, "read">;
  readonly #reads = new SharedReads<StateCopy>();

  constructor(forwarder: Pick<Forwarder, "read">) {
    this.#forwarder = forwarder;
  }

  /**
   * @param target - one service, with `*` for all; or the services and the machine that have a name in lower case.
   * @throws DisterError as {@link Forwarder.send}, and the server's refusal.
   */
  read(secret: string | undefined, target: { service: string } | { named: string }): Promise<StateCopy> {
    const { signal } = new AbortController();
    return this.#reads.read(JSON.stringify([secret, target]), signal, async () => {
      const copy = new StateCopy();
      let after: string | null = "";
      while (after !== null) {
        const query = { ...target, records: "true", ...(after !== "" && { after }) };
        const page: WatchState = replyData(await this.#forwarder.read("watch.state", query, { secret }));
        copy.logId = page.logId;
        addEvents(copy, page.events);
        after = page.next;
      }
      return copy;
    });
  }
}

function addEvents(copy: StateCopy, events: readonly WatchEvent[]): void {
  for (const { machine: name, record } of events.filter((event) => event.type === "machine")) {
    copy.apply([{ type: "machine", name, record }]);
  }
  const records = events.filter((event) => event.type === "record");
  for (const [name, ofService] of Map.groupBy(records, (event) => event.name)) {
    const { record } = ofService.find((event) => event.id === null)!;
    const instances = ofService.flatMap((one): ServiceItem["instances"] =>
      one.id === null ? [] : [[one.id, one.record]],
    );
    copy.apply([{ type: "service", name, record, isWhole: true, instances }]);
  }
}
