/** Attaches colors, labels and findings to the lines of an editor. */

import { setDiagnostics, type Diagnostic } from "@codemirror/lint";
import { StateEffect, StateField, type Line } from "@codemirror/state";
import { Decoration, EditorView, type DecorationSet } from "@codemirror/view";
import type { Finding } from "../api/tools";

/** A highlight on a 1-based line. `className` sets its color, and `label` is shown beside it. */
export interface LineMark {
  line: number;
  className: string;
  label?: string;
}

const setLineMarks = StateEffect.define<DecorationSet>();

/** Holds the highlights, and moves them with edits until they are replaced. */
export const lineMarks = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (marks, { effects, changes }) =>
    effects.find((effect) => effect.is(setLineMarks))?.value ?? marks.map(changes),
  provide: (field) => EditorView.decorations.from(field),
});

/** Replaces the highlights and findings of an editor. The first error on a line is also printed below it. */
export function annotate(view: EditorView, marks: LineMark[], findings: Finding[]) {
  const errors = findings
    .filter(({ severity }) => severity === "error")
    .map(({ line, message }) => ({ line, className: "tone-error label-below", label: shorten(message) }));
  const onePerLine = new Map([...marks, ...errors.reverse()].map((mark) => [mark.line, mark]));
  const decorations = [...onePerLine.values()].map(({ line, className, label }) => {
    const attributes = label ? { "data-label": label } : undefined;
    return Decoration.line({ class: `marked ${className}`, attributes }).range(lineAt(view, line).from);
  });
  const diagnostics = findings.map((finding) => toDiagnostic(finding, lineAt(view, finding.line)));
  view.dispatch(setDiagnostics(view.state, diagnostics), {
    effects: setLineMarks.of(Decoration.set(decorations, true)),
  });
}

/** Reduces an error to one line, without the dump of the rule that precedes a CEL compilation error. */
function shorten(message: string): string {
  const start = Math.max(0, message.indexOf("compilation failed: "));
  return message.slice(start).split("\n")[0]!;
}

function toDiagnostic(finding: Finding, line: Line): Diagnostic {
  return {
    from: line.to - line.text.trimStart().length,
    to: line.to,
    severity: finding.severity === "note" ? "info" : finding.severity,
    message: finding.message,
    source: finding.rule,
  };
}

/** Returns a line by its number, or the nearest one that exists. */
export function lineAt({ state: { doc } }: EditorView, number: number): Line {
  return doc.line(Math.max(1, Math.min(number, doc.lines)));
}
