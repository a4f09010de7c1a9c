/** The CodeMirror configuration. Colors are in styles/editor.css. */

import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { foldGutter, foldKeymap, syntaxHighlighting } from "@codemirror/language";
import { lintGutter, lintKeymap } from "@codemirror/lint";
import { searchKeymap } from "@codemirror/search";
import { EditorState, type Extension } from "@codemirror/state";
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from "@codemirror/view";
import { classHighlighter } from "@lezer/highlight";
import { lineMarks } from "./annotations";

/** Replaces a selection with typed text. Left to itself, Chromium adds inline styles, which the CSP forbids. */
const typeOverSelection = EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    if (inputType !== "insertText" || data === null || view.state.selection.main.empty) return false;
    view.dispatch(view.state.replaceSelection(data), { userEvent: "input.type", scrollIntoView: true });
    return true;
  },
});

/** Returns the extensions of a YAML editor. Tab is left unbound, so that it moves the focus. */
export function yamlExtensions(label: string, editable: boolean): Extension {
  return [
    EditorView.cspNonce.of(document.querySelector<HTMLElement>("link[nonce]")?.nonce ?? ""),
    EditorView.contentAttributes.of({ "aria-label": label, tabindex: "0" }),
    editable ? [history(), lintGutter(), typeOverSelection] : EditorState.readOnly.of(true),
    lineNumbers(),
    foldGutter(),
    highlightSpecialChars(),
    yaml(),
    syntaxHighlighting(classHighlighter),
    lineMarks,
    keymap.of([...defaultKeymap, ...historyKeymap, ...searchKeymap, ...foldKeymap, ...lintKeymap]),
  ];
}
