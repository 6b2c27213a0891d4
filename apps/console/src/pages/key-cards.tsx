import type { KeyHistory, KvRecord } from "@dister/client";
import { useMemo, useState } from "preact/hooks";
import { deleteKey, editKey, rollBack } from "../actions/keys.ts";
import { client, denied } from "../live/session.ts";
import { useRead } from "../live/use-read.ts";
import { useChanges } from "../live/use-watches.ts";
import { bytesText } from "../model/format.ts";
import { diffValues, displayOf, sizeOf } from "../model/value.ts";
import { ActionButton } from "../parts/action-dialog.tsx";
import { Code, Diff } from "../parts/code.tsx";
import { Ago, Tags } from "../parts/labels.tsx";
import { Card, Loaded } from "../parts/layout.tsx";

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
          <Card title="History">
            {versions.length === 0 && <p class="empty">No earlier versions.</p>}
            {versions.map((version, at) => (
              <Version
                key={version.modifyIndex}
                version={version}
                next={versions[at - 1] ?? current}
                current={current}
              />
            ))}
          </Card>
        </>
      )}
    </Loaded>
  );
}

function Value({ record }: { record: KvRecord }) {
  const { kind, text } = useMemo(() => displayOf(record), [record]);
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
      <ActionButton action={editKey(record)} label="Edit" />
      <ActionButton action={deleteKey(record)} />
    </>
  );
  return (
    <Card title={key} note={<Tags tags={[kind]} />} tools={tools}>
      <div class="part stack">
        <Code text={text} />
        <small class="muted">{facts.filter(Boolean).join(" · ")}</small>
      </div>
    </Card>
  );
}

interface VersionProps {
  version: KeyHistory["versions"][number];
  next: KvRecord | null;
  current: KvRecord | null;
}

/** An earlier version with the change that ended it. */
function Version({ version, next, current }: VersionProps) {
  const [isOpen, setOpen] = useState(next === current);
  const replacement = next?.createIndex === version.createIndex ? next : null;
  const lines = useMemo(() => isOpen && diffValues(version, replacement), [isOpen]);
  return (
    <div class="part stack">
      <div class="row between">
        <div>
          <h3>Version {version.version}</h3>
          <small class="muted">
            {replacement ? "replaced" : "deleted"} <Ago time={version.until} />
          </small>
        </div>
        <div class="row">
          <button type="button" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? "Hide change" : "Show change"}
          </button>
          <ActionButton action={rollBack(version, current)} />
        </div>
      </div>
      {lines && <Diff lines={lines} />}
    </div>
  );
}
