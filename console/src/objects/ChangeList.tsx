/** Observed writes, each as a diff. */

import { structuredPatch } from "diff";
import { useMemo } from "preact/hooks";
import { objectId } from "../api/kubernetes";
import type { Change } from "../api/liveTable";
import { Badge, ShowMore } from "../components/controls";
import { EmptyState } from "../components/states";
import { displayYaml } from "./display";

/** Beyond this many differing lines, finding the shortest diff would freeze the page. */
const MAX_EDIT_LENGTH = 1000;
const LINE_CLASSES: Record<string, string> = { "+": "tone-success", "-": "tone-error", "⋯": "muted" };

/** Shows a diff for each change. `reveal` shows the values of Secrets. */
export function ChangeList({ changes, reveal }: { changes: Change[]; reveal: boolean }) {
  if (!changes.length) {
    return (
      <EmptyState icon="note" title="No changes yet">
        Each write since you opened this table appears here as a diff.
      </EmptyState>
    );
  }
  return (
    <div class="stack" tabIndex={0}>
      <ShowMore items={changes} step={10}>
        {(change) => <ChangeCard key={change.id} change={change} reveal={reveal} />}
      </ShowMore>
    </div>
  );
}

function ChangeCard({ change, reveal }: { change: Change; reveal: boolean }) {
  const lines = useMemo(() => diffLines(change, reveal), [change, reveal]);
  return (
    <article class="card">
      <div class="row">
        {!change.before && <Badge tone="success">Added</Badge>}
        {change.before && change.after && <Badge tone="note">Modified</Badge>}
        {!change.after && <Badge tone="error">Deleted</Badge>}
        <span class="grow">{objectId(change.metadata)}</span>
        <span class="muted">seen at {change.observedAt.toLocaleTimeString()}</span>
      </div>
      <div class="diff mono">
        {!lines.length && <div>Only managedFields, resourceVersion or generation changed.</div>}
        <ShowMore items={lines} step={200}>
          {(line) => (
            <div class={LINE_CLASSES[line[0]!]}>
              {line[0]} {line.slice(1)}
            </div>
          )}
        </ShowMore>
      </div>
    </article>
  );
}

/** Returns the lines of a unified diff, with an ellipsis between hunks. */
function diffLines({ before, after }: Change, reveal: boolean): string[] {
  if (before && after) {
    // The counters change with most writes, and would bury the real difference.
    const { resourceVersion, generation } = after.metadata;
    before = { ...before, metadata: { ...before.metadata, resourceVersion, generation } };
  }
  const oldYaml = before ? displayYaml(before, reveal) : "";
  const newYaml = after ? displayYaml(after, reveal, before) : "";
  const patch = structuredPatch("", "", oldYaml, newYaml, "", "", { context: 2, maxEditLength: MAX_EDIT_LENGTH });
  if (patch) return patch.hunks.flatMap(({ lines }) => ["⋯", ...lines]).slice(1);
  const prefixed = (sign: string, yaml: string) =>
    yaml
      .split("\n")
      .slice(0, -1)
      .map((line) => sign + line);
  return [...prefixed("-", oldYaml), ...prefixed("+", newYaml)];
}
