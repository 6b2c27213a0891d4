import { changedNameLines, hiddenLines, isEnvironment } from "@dister/model";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Change } from "../model/value.ts";
import { Code } from "./code.tsx";

/** Wraps the view of a value, or of a change if `before` is given. An environment shows only its names until the user asks for more. */
export function Concealed({ name, before, after = "", children }: Change & { children: ComponentChildren }) {
  const [isShown, setShown] = useState(false);
  if (!isEnvironment(name, before, after)) return children;
  const lines = before === undefined ? hiddenLines(name, after) : changedNameLines(name, before, after);
  return (
    <>
      {isShown ? children : <Code text={lines.join("\n")} />}
      <div class="row">
        <button type="button" onClick={() => setShown(!isShown)}>
          {isShown ? "Hide" : "Show"} values
        </button>
      </div>
    </>
  );
}
