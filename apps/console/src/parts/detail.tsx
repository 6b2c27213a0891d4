import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

/** The selected row of a list. A selection moves the focus here, past the rest of the list and into view. */
export function Detail({ id, children }: { id: string | undefined; children: ComponentChildren }) {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (id !== undefined && !document.activeElement?.matches("input, select")) element.current?.focus();
  }, [id]);
  return (
    <div class="stack detail" tabIndex={-1} ref={element}>
      {children}
    </div>
  );
}
