import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { EditorView } from "@codemirror/view";
import { tags } from "@lezer/highlight";

const tinted = (color: string, percent: number) => `color-mix(in srgb, var(${color}) ${percent}%, var(--page))`;
const signed = (sign: string) => ({ content: `"${sign}"`, position: "absolute", left: "6px", color: "var(--muted)" });

/**
 * The editor's theme, which uses the page's colors in both light and dark mode. It replaces CodeMirror's images, which the page
 * is not allowed to load.
 */
export const THEME = [
  EditorView.theme({
    "&": { height: "100%", maxHeight: "inherit", font: "inherit" },
    "&.cm-focused": { outline: "none" },
    ".cm-scroller": { font: "inherit", outlineOffset: "-2px" },
    ".cm-content": { padding: "8px 0", caretColor: "var(--text)" },
    ".cm-line, .cm-deletedLine": { position: "relative", padding: "0 8px 0 20px" },
    ".cm-gutters": { border: "none", background: "var(--page)", color: "var(--muted)", paddingLeft: "6px" },
    ".cm-specialChar": { color: "var(--red)" },
    "&.cm-focused .cm-matchingBracket": { background: tinted("--accent", 20) },
    ".cm-lintRange-error": { backgroundImage: "none !important", textDecoration: "underline wavy var(--red)" },
    ".cm-tooltip, .cm-panels": { background: "var(--raised)", color: "var(--text)", borderColor: "var(--border)" },
    ".cm-button, .cm-textfield": { background: "var(--surface)", border: "1px solid var(--border)", fontSize: "90%" },
    ".cm-search [name=close]": { color: "inherit" },
    "&.cm-merge-b .cm-changedLine": { background: tinted("--green", 11), "&::before": signed("+") },
    "&.cm-merge-b .cm-changedText": { background: tinted("--green", 20) },
    ".cm-deletedChunk": { padding: "0", background: tinted("--red", 11) },
    ".cm-deletedLine::before": signed("−"),
    "&.cm-merge-b .cm-deletedChunk .cm-deletedText": { background: tinted("--red", 20) },
    ".cm-deletedChunk .cm-chunkButtons": { position: "relative", zIndex: "1", float: "right" },
    ".cm-deletedChunk button": { background: "var(--text)", color: "var(--surface)", font: "inherit" },
    ".cm-collapsedLines": { padding: "2px 20px", background: "var(--raised)", color: "var(--muted)" },
    ".cm-collapsedLines::before, .cm-collapsedLines::after": { display: "none" },
  }),
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.propertyName, color: "var(--syntax-name)" },
      { tag: [tags.number, tags.bool, tags.null], color: "var(--syntax-literal)" },
      { tag: tags.comment, color: "var(--muted)" },
    ]),
  ),
];
