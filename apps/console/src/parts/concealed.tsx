import { changedNameLines, hiddenLines, isEnvironment } from "@dister/model/environment";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Change } from "../model/value.ts";
import { Code } from "./code.tsx";

/**
 * Hides the values of an environment, and shows only the names of its variables until the user asks for more. Other values are
 * shown directly. The children display a value, or a change if `before` is given.
 */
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
