// The CodeMirror editor, which is built as a separate script that the page loads on demand. It imports only types from the rest
// of the page.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { bracketMatching, indentOnInput } from "@codemirror/language";
import { linter } from "@codemirror/lint";
import { unifiedMergeView } from "@codemirror/merge";
import { searchKeymap } from "@codemirror/search";
import { Compartment, EditorState, type Extension } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import type { Format } from "../model/formats.ts";
import { findFault, LANGUAGES } from "./syntax.ts";
import { THEME } from "./theme.ts";

export { withLineEnds } from "./line-ends.ts";
export { findFault };

/**
 * The syntax of a longer text is checked only before it is saved, because checking it while the user types would cause a
 * noticeable delay.
 */
const LINTED_CHARS_MAX = 100_000;
/** Limits the work for a diff. After the timeout, in milliseconds, the rest of the diff is computed less exactly. */
const diffConfig = { scanLimit: 10_000, timeout: 100 };

export interface EditorOptions {
  readonly label: string;
  /** The conflicting value that someone else has saved. The editor shows the differences, and lets the user adopt each of them. */
  readonly theirs: string | undefined;
  /** Matches the invisible characters for which the editor shows a placeholder. */
  readonly hidden: RegExp;
  readonly onChange: (text: string) => void;
  readonly onFault: (message: string | undefined) => void;
  readonly onSubmit: () => void;
}

export function showDiff(host: HTMLElement, before: string, after: string, format: Format): EditorView {
  const collapseUnchanged = { margin: 2, minSize: 3 };
  return mount(host, after, [
    LANGUAGES[format],
    EditorState.readOnly.of(true),
    EditorView.editable.of(false),
    EditorView.contentAttributes.of({ "aria-label": "Difference", tabindex: "0" }),
    unifiedMergeView({ original: before, mergeControls: false, gutter: false, collapseUnchanged, diffConfig }),
  ]);
}

/** Shows an editor in `host`. The Tab key is not captured, so it moves the focus on as in any other field. */
export function showEditor(host: HTMLElement, initial: string, options: EditorOptions) {
  const { label, theirs, hidden, onChange, onFault, onSubmit } = options;
  const syntax = new Compartment();
  let current = initial;
  const submit = (): boolean => {
    onSubmit();
    return true;
  };
  const view = mount(host, initial, [
    [history(), indentOnInput(), bracketMatching(), highlightSpecialChars({ addSpecialChars: hidden }), syntax.of([])],
    keymap.of([{ key: "Mod-Enter", run: submit }, ...defaultKeymap, ...historyKeymap, ...searchKeymap]),
    EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
    EditorView.domEventHandlers({ beforeinput: typeOverSelection }),
    EditorView.updateListener.of(({ docChanged, state }) => {
      if (!docChanged) return;
      current = state.doc.toString();
      onChange(current);
    }),
    theirs === undefined ? [] : unifiedMergeView({ original: theirs, mergeControls, gutter: false, diffConfig }),
  ]);
  return {
    view,
    setText(insert: string): void {
      if (insert !== current) view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert } });
    },
    setFormat(format: Format): void {
      view.dispatch({ effects: syntax.reconfigure([LANGUAGES[format], faultMarks(format, onFault)]) });
    },
  };
}

/**
 * Mounts an editor in a shadow root, where CodeMirror adds its styles as objects. Elsewhere it would use a `style` element, which
 * the content security policy forbids.
 */
function mount(host: HTMLElement, doc: string, extensions: Extension): EditorView {
  const root = host.shadowRoot ?? host.attachShadow({ mode: "open" });
  return new EditorView({
    root,
    parent: root,
    doc,
    extensions: [THEME, lineNumbers(), EditorView.lineWrapping, extensions],
  });
}

/**
 * Replaces a selection with typed text, in place of the browser. Chrome would add the selection's color as an inline style, which
 * violates the content security policy.
 */
function typeOverSelection({ inputType, data }: InputEvent, view: EditorView): boolean {
  if (inputType !== "insertText" || data === null || view.state.selection.main.empty) return false;
  view.dispatch(view.state.replaceSelection(data), { userEvent: "input.type", scrollIntoView: true });
  return true;
}

function faultMarks(format: Format, onFault: EditorOptions["onFault"]): Extension {
  const lint = ({ state: { doc } }: EditorView) => {
    const fault = doc.length > 0 && doc.length <= LINTED_CHARS_MAX ? findFault(doc.toString(), format) : undefined;
    onFault(fault?.message);
    if (fault === undefined) return [];
    const { from, to } = doc.lineAt(fault.at);
    return [{ from, to, severity: "error" as const, message: fault.message }];
  };
  return linter(lint, { delay: 300 });
}

/**
 * Creates the button beside a difference. Only CodeMirror's "reject" is shown, as "Use theirs", because rejecting the user's
 * change adopts the other writer's lines.
 */
function mergeControls(type: "accept" | "reject", onclick: (event: MouseEvent) => void): HTMLElement {
  return Object.assign(document.createElement("button"), {
    textContent: "Use theirs",
    hidden: type === "accept",
    onclick,
  });
}
