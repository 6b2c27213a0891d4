import { BALANCE_POLICIES, type BalancePolicy, type Service } from "@dister/client";
import { weightOf } from "@dister/model/services";
import { numberText } from "@dister/model/text";
import { useEffect } from "preact/hooks";
import { route } from "../live/route.ts";
import { client } from "../live/session.ts";
import { useRead } from "../live/use-read.ts";
import { visible } from "../model/format.ts";
import { shareOf } from "../model/services.ts";
import { Choice, Search } from "../parts/filters.tsx";
import { Badge, ReadAgo } from "../parts/labels.tsx";
import { Card, Loaded } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

/** For a service with more instances, the explanation is not refreshed automatically, because each reply lists all instances. */
const FOLLOWED_INSTANCES_MAX = 1_000;

/**
 * Shows how load balancing chooses an instance. It makes a real choice, which advances `round-robin`, so it does not refresh on a
 * timer.
 */
export function Balancing({ service: { name, instances } }: { service: Service }) {
  const { policy = "weighted", key = "example" } = route.value.query;
  const options = { policy: policy as BalancePolicy, ...(policy === "hash" && { key }) };
  const explanation = useRead(() => client.explainBalance(name, options), [name, policy, key]);
  const states =
    instances.length <= FOLLOWED_INSTANCES_MAX &&
    instances.map((one) => [one.id, one.state, one.inUse, one.zone, weightOf(one)].join()).join();
  useEffect(() => {
    if (explanation.data || explanation.error) explanation.refresh();
  }, [states]);
  const tools = (
    <>
      {policy === "hash" && <Search name="key" label="Key (default: example)" />}
      <Choice name="policy" unset="weighted" options={BALANCE_POLICIES.slice(1)} />
      <ReadAgo time={explanation.time} />
      <button type="button" onClick={explanation.refresh}>
        Choose again
      </button>
    </>
  );
  return (
    <Card title="Balancing" tools={tools}>
      <Loaded from={explanation}>
        {({ candidates, draws, totalWeight }) => (
          <>
            <Table
              label="Candidates"
              rows={candidates}
              empty="No candidates."
              columns={[
                ["Instance", ({ id }) => visible(id)],
                [
                  policy === "hash" ? "Keys" : "Share",
                  (candidate) => `${numberText(100 * shareOf(candidate, { policy, totalWeight }))} %`,
                  "number",
                ],
                [
                  "Reason",
                  ({ summary, chosen }) => (
                    <span class="muted">
                      {chosen && <Badge state="leader" text="chosen" />} {visible(summary.replace("; chosen", ""))}
                    </span>
                  ),
                  "wrapped",
                ],
              ]}
            />
            <p class="part muted">{visible(draws.join(" "))}</p>
          </>
        )}
      </Loaded>
    </Card>
  );
}
