import { isDisterError } from "@dister/types";
import type { ComponentChildren } from "preact";
import type { Reading } from "../live/use-read.ts";
import { visible } from "../model/format.ts";
import { Message } from "./code.tsx";

interface Titled {
  title: string;
  note?: ComponentChildren;
  tools?: ComponentChildren;
  children?: ComponentChildren;
}

export function Page({ title, note, tools, children }: Titled) {
  return (
    <>
      <div class="row between heading">
        <div>
          <h1>{visible(title)}</h1>
          <p class="muted">{note}</p>
        </div>
        <div class="row">{tools}</div>
      </div>
      {children}
    </>
  );
}

export function Card({ title, note, tools, children }: Titled) {
  return (
    <section class="card">
      <header class="row between">
        <div class="row">
          <h2>{visible(title)}</h2>
          <span class="muted">{note}</span>
        </div>
        <div class="row">{tools}</div>
      </header>
      {children}
    </section>
  );
}

export function Notice({
  text,
  level = "critical",
}: {
  text: string | false | undefined;
  level?: "critical" | "warning";
}) {
  return text ? (
    <p role="alert" class={`notice ${level}`}>
      <Message text={text} />
    </p>
  ) : null;
}

/** Shows the result of a read, or why there is none. */
export function Loaded<T>({
  from: { data, error },
  denial,
  children,
}: {
  from: Reading<T>;
  denial?: string | undefined;
  children: (data: T) => ComponentChildren;
}) {
  if (denial) return <p class="empty">{visible(denial)}.</p>;
  return (
    <>
      <ReadError data={data} error={error} />
      {data === undefined ? !error && <p class="empty">Loading…</p> : children(data)}
    </>
  );
}

/** Says why a read has failed, so that nobody takes its older data for current. */
export function ReadError({ data, error }: Reading<unknown>) {
  // If older data is shown, hide an error about a lost connection, because the shell already reports it.
  const isReported = data !== undefined && isDisterError(error, "DISTER_ERR_PEER_UNREACHABLE");
  return <Notice text={!isReported && error?.message} />;
}

/** A list of names and values. Entries without a value are omitted. */
export function Facts({ of }: { of: Readonly<Record<string, ComponentChildren>> }) {
  const facts = Object.entries(of).filter(([, value]) => value || value === 0);
  return (
    <dl>
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
