import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

/**
 * The panel with the details of the row that is selected in a list. Selecting a row moves the focus here, which skips the rest of
 * the list and scrolls the panel into view.
 */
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
