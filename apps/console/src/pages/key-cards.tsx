import type { KeyHistory, KvRecord, SubscriberView } from "@dister/client";
import { betweenVersions } from "@dister/model/keys";
import { bytesText, countText } from "@dister/model/text";
import { useMemo, useState } from "preact/hooks";
import { deleteKey, rollBack } from "../actions/keys.ts";
import { editKey } from "../live/drafts.ts";
import { CLIENT_NAME, client, denied } from "../live/session.ts";
import { RARE_REFRESH_MS, useRead } from "../live/use-read.ts";
import { useChanges } from "../live/use-watches.ts";
import { visible } from "../model/format.ts";
import { detectFormat } from "../model/formats.ts";
import { displayText, sizeOf } from "../model/value.ts";
import { ActionButton, GuardedButton } from "../parts/action-dialog.tsx";
import { Code } from "../parts/code.tsx";
import { Concealed } from "../parts/concealed.tsx";
import { Diff } from "../parts/editor.tsx";
import { Ago, Badge, ReadAgo, Tags } from "../parts/labels.tsx";
import { Card, Loaded, Notice } from "../parts/layout.tsx";
import { Table } from "../parts/table.tsx";

export function KeyCards({ name }: { name: string }) {
  const denial = denied("kv:read", name);
  const history = useRead(() => (denial ? undefined : client.kv.history(name, { consistency: "local" })), [name]);
  useChanges(denial ? [] : [{ key: name }], history.refresh);
  return (
    <Loaded from={history} denial={denial}>
      {({ current, versions }) => (
        <>
          {current ? (
            <Value record={current} />
          ) : (
            <Card title={name}>
              <p class="empty">This key does not exist.</p>
            </Card>
          )}
          <Subscribers name={name} />
          <Card title="History">
            {(current ? [current, ...versions] : versions).map((version, at) => (
              <Version
                key={version.modifyIndex}
                version={version}
                current={current}
                earlier={versions[current ? at : at + 1]}
                isNewest={at === 0}
              />
            ))}
            {versions.length === 0 && <p class="empty">No earlier versions.</p>}
          </Card>
        </>
      )}
    </Loaded>
  );
}

function Value({ record }: { record: KvRecord }) {
  const text = useMemo(() => displayText(record.value), [record]);
  const { key, version, modifyIndex, lease, flags } = record;
  const facts = [
    `Version ${version}`,
    `index ${modifyIndex}`,
    bytesText(sizeOf(record)),
    lease && `lease ${lease}`,
    flags && `flags ${flags}`,
  ];
  const tools = (
    <>
      <GuardedButton label="Edit" disabledReason={denied("kv:write", key)} onClick={() => editKey(record)} />
      <ActionButton action={deleteKey(record)} />
    </>
  );
  return (
    <Card
      title={key}
      note={<Tags tags={[typeof record.value === "string" ? detectFormat(key, text) : "bytes"]} />}
      tools={tools}
    >
      <div class="part stack">
        <Concealed name={key} after={record.value}>
          <Code text={text} />
        </Concealed>
        <small class="muted">{facts.filter(Boolean).join(" · ")}</small>
      </div>
    </Card>
  );
}

/** Lists the subscribers of a key: the programs with a named watch on the key, or on a prefix that includes it. */
function Subscribers({ name }: { name: string }) {
  const list = useRead(() => client.subscribers({ key: name }), [name], RARE_REFRESH_MS);
  const { subscribers = [], omitted = 0, unreachable = [] } = list.data ?? {};
  const rows = subscribers.filter((one) => one.name !== CLIENT_NAME);
  const isEmpty = list.data && rows.length === 0;
  return (
    <Card
      title="Subscribers"
      note={omitted > 0 ? `without ${countText(omitted, "other")}` : isEmpty && "none"}
      tools={<ReadAgo time={list.time} />}
    >
      <Notice
        level="warning"
        text={
          unreachable.length > 0 &&
          `The subscribers at ${unreachable.join(", ")} are not listed, because those nodes are unreachable.`
        }
      />
      {!isEmpty && (
        <Loaded from={list}>
          {() => (
            <Table
              label="Subscribers"
              rows={rows}
              empty=""
              columns={[
                ["Program", ({ name }) => <strong>{visible(name)}</strong>],
                ["Address", ({ address }) => address, "optional"],
                ["Token", ({ token }) => visible(token ?? "")],
                ["State", SubscriberState, "narrow"],
              ]}
            />
          )}
        </Loaded>
      )}
    </Card>
  );
}

function SubscriberState({ connected, behind }: SubscriberView) {
  if (!connected) return <Badge state="warning" text="disconnected" />;
  return behind > 0 ? <Badge state="warning" text="behind" /> : <Badge state="passing" text="current" />;
}

type EarlierVersion = KeyHistory["versions"][number];

interface VersionProps {
  version: KvRecord | EarlierVersion;
  /** The next older version in the history. The key may have been deleted between the two versions. */
  earlier: EarlierVersion | undefined;
  current: KvRecord | null;
  isNewest: boolean;
}

/** A version with its author, its message, and the change that made it. */
function Version({ version, earlier, current, isNewest }: VersionProps) {
  const { key, value, author, message } = version;
  const replaced = earlier && betweenVersions(earlier, version) === "nothing" ? earlier : undefined;
  const [isChosen, setChosen] = useState<boolean>();
  const isOpen = isChosen ?? (isNewest && replaced !== undefined);
  const noun = replaced ? "change" : "value";
  return (
    <div class="part stack">
      <div class="row between">
        <div>
          <h3>
            Version {version.version} {isNewest && <Tags tags={[current ? "current" : "deleted"]} />}
          </h3>
          <small class="muted">
            {author && `by ${visible(author)} `}
            {author && replaced && "· "}
            <Ago time={replaced?.until} />
          </small>
        </div>
        <div class="row">
          <button type="button" aria-expanded={isOpen} onClick={() => setChosen(!isOpen)}>
            {isOpen ? "Hide" : "Show"} {noun}
          </button>
          {version !== current && <ActionButton label="Roll back" action={rollBack(version, current)} />}
        </div>
      </div>
      {message && <p>{visible(message)}</p>}
      {isOpen && (
        <Concealed name={key} before={replaced?.value} after={value}>
          {replaced ? <Diff name={key} before={replaced.value} after={value} /> : <Code text={displayText(value)} />}
        </Concealed>
      )}
    </div>
  );
}
