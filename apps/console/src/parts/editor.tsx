import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type * as library from "../editor/editor.ts";
import { useRead } from "../live/use-read.ts";
import { HIDDEN, visible } from "../model/format.ts";
import { detectFormat, type Format } from "../model/formats.ts";
import { type Change, displayText } from "../model/value.ts";
import { Loaded } from "./layout.tsx";

export type EditorLibrary = typeof library;

export function useEditorLibrary() {
  return useRead(loadLibrary, []);
}

async function loadLibrary(): Promise<EditorLibrary> {
  try {
    return await import("../editor/editor.ts");
  } catch (cause) {
    throw new Error("The editor could not be loaded. Reload the page.", { cause });
  }
}

/** Shows the difference between two values, after formatting both for display. */
export function Diff({ name, before, after }: Change) {
  const loaded = useEditorLibrary();
  const host = useRef<HTMLDivElement>(null);
  const [old, now] = useMemo(
    () => [before, after].map((value = "") => visible(displayText(value))) as [string, string],
    [before, after],
  );
  useLayoutEffect(() => {
    const view = host.current && loaded.data?.showDiff(host.current, old, now, detectFormat(name, now || old));
    return () => view?.destroy();
  }, [loaded.data, old, now]);
  if (old === now) return <p class="muted">No difference, except perhaps in white space.</p>;
  return <Loaded from={loaded}>{() => <div class="editor" ref={host} />}</Loaded>;
}

interface EditorProps extends Omit<library.EditorOptions, "hidden"> {
  readonly library: EditorLibrary;
  readonly text: string;
  readonly format: Format;
  readonly hasFocus: boolean;
}

/**
 * The text editor for a value. It is created again only when `theirs` changes, and until then keeps the callbacks that it got
 * first.
 */
export function Editor({ library, text, format, hasFocus, ...options }: EditorProps) {
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<ReturnType<EditorLibrary["showEditor"]>>(null);
  const { theirs } = options;
  useLayoutEffect(() => {
    const shown = library.showEditor(host.current!, text, { ...options, hidden: HIDDEN });
    editor.current = shown;
    return () => shown.view.destroy();
  }, [theirs]);
  useLayoutEffect(() => editor.current?.setText(text), [text]);
  useLayoutEffect(() => editor.current?.setFormat(format), [format, theirs]);
  useLayoutEffect(() => {
    if (hasFocus) editor.current?.view.focus();
  }, [hasFocus, theirs]);
  return <div class="editor writable" ref={host} />;
}
