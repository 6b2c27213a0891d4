// CodeMirror, as a script of its own that the page loads on demand. It imports only types from the rest of the page.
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

export { findFault };

/** A longer text is checked only before it is saved: a check between keystrokes would be noticed. */
const LINTED_CHARS_MAX = 100_000;
/** After this time, the rest of a difference is less exact. */
const diffConfig = { scanLimit: 10_000, timeout: 100 };

export interface EditorOptions {
  readonly label: string;
  /** The value of another writer. The editor shows the differences, and can take each of them. */
  readonly theirs: string | undefined;
  /** Characters that are shown as a mark. */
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

/** The Tab key leaves the editor, as it leaves any field. */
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

/** In a shadow root, CodeMirror adds its styles as objects. The content security policy forbids its `style` element. */
function mount(host: HTMLElement, doc: string, extensions: Extension): EditorView {
  const root = host.shadowRoot ?? host.attachShadow({ mode: "open" });
  return new EditorView({
    root,
    parent: root,
    doc,
    extensions: [THEME, lineNumbers(), EditorView.lineWrapping, extensions],
  });
}

/** Chrome would carry the color of the selection over as an inline style, and report a violation of the policy. */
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

/** To reject a change of this editor is to take the lines of the other writer. */
function mergeControls(type: "accept" | "reject", onclick: (event: MouseEvent) => void): HTMLElement {
  return Object.assign(document.createElement("button"), {
    textContent: "Use theirs",
    hidden: type === "accept",
    onclick,
  });
}
