import { countText } from "@dister/model/text";
import { CLIENT_NAME, client } from "../live/session.ts";
import { RARE_REFRESH_MS, useRead } from "../live/use-read.ts";
import { visible } from "../model/format.ts";
import { Badge, ReadAgo } from "../parts/labels.tsx";
import { Card, Loaded, Notice } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

/** Lists the programs that call or watch a service. */
export function Callers({ name }: { name: string }) {
  const list = useRead(() => client.subscribers({ service: name }), [name], RARE_REFRESH_MS);
  return (
    <Card
      title="Callers"
      note={list.data?.omitted ? `without ${countText(list.data.omitted, "other")}` : ""}
      tools={<ReadAgo time={list.time} />}
    >
      <Loaded from={list}>
        {({ subscribers, unreachable }) => (
          <>
            <Notice
              level="warning"
              text={
                unreachable.length > 0 &&
                `The callers at ${unreachable.join(", ")} are not listed, because those nodes are unreachable.`
              }
            />
            <Table
              label="Callers"
              rows={subscribers.filter((one) => one.acknowledges || one.name !== CLIENT_NAME)}
              empty="None. Callers that use DNS are not listed."
              columns={[
                ["Program", ({ name }) => <strong>{visible(name)}</strong>],
                ["Address", ({ address }) => address, "optional"],
                ["Token", ({ token }) => visible(token ?? "")],
                [
                  "State",
                  ({ connected, acknowledges }) =>
                    connected ? (
                      <Badge state={acknowledges ? "passing" : "unknown"} text={acknowledges ? "calls" : "watches"} />
                    ) : (
                      <Badge state="warning" text="disconnected" />
                    ),
                  "narrow",
                ],
              ]}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}
