/** CodeMirror as a component. */

import { Transaction, type ChangeSpec } from "@codemirror/state";
import { EditorView } from "@codemirror/view";
import { diffLines } from "diff";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Finding } from "../api/tools";
import { useLatest } from "../lib/hooks";
import { annotate, lineAt, type LineMark } from "./annotations";
import { yamlExtensions } from "./extensions";

interface Props {
  label: string;
  value: string;
  /** Without this, the editor is read-only. */
  onChange?: (value: string) => void;
  marks?: LineMark[];
  findings?: Finding[];
  /** The cursor moves to this line whenever a new object is passed. */
  jumpTo?: { line: number };
}

export function YamlEditor({ label, value, onChange, marks, findings, jumpTo }: Props) {
  const container = useRef<HTMLDivElement>(null);
  const editor = useRef<EditorView>(null);
  const latestOnChange = useLatest(onChange);

  useLayoutEffect(() => {
    const listener = EditorView.updateListener.of(({ docChanged, state, transactions }) => {
      if (docChanged && !transactions.some((transaction) => transaction.annotation(Transaction.remote)))
        latestOnChange.current?.(state.doc.toString());
    });
    const extensions = [yamlExtensions(label, Boolean(onChange)), listener];
    const view = (editor.current = new EditorView({ parent: container.current!, doc: value, extensions }));
    return () => view.destroy();
  }, []);

  useLayoutEffect(() => replaceContent(editor.current!, value), [value]);
  useLayoutEffect(() => annotate(editor.current!, marks ?? [], findings ?? []), [marks, findings]);
  useLayoutEffect(() => jumpTo && focusLine(editor.current!, jumpTo.line), [jumpTo]);

  return <div class="editor" ref={container} />;
}

/** Replaces only the lines that differ, so that a live update keeps the scroll position, selection and folds. */
function replaceContent(view: EditorView, content: string) {
  const current = view.state.doc.toString();
  if (content === current) return;
  const parts = diffLines(current, content, { maxEditLength: 200 });
  const changes: ChangeSpec[] = parts ? [] : [{ from: 0, to: current.length, insert: content }];
  let from = 0;
  for (const { added, removed, value } of parts ?? []) {
    if (removed) changes.push({ from, to: from + value.length });
    if (added) changes.push({ from, insert: value });
    else from += value.length;
  }
  view.dispatch({ changes, annotations: Transaction.remote.of(true) });
}

function focusLine(view: EditorView, number: number) {
  const line = lineAt(view, number);
  view.dispatch({ selection: { anchor: line.to }, effects: EditorView.scrollIntoView(line.from, { y: "center" }) });
  view.focus();
}
