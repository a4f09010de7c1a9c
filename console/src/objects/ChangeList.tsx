/** Writes, each as a diff with its writer. */

import { structuredPatch } from "diff";
import type { RenderableProps } from "preact";
import { useMemo } from "preact/hooks";
import type { Change, Changes } from "../api/changes";
import { objectId } from "../api/kubernetes";
import { Badge, ShowMore } from "../components/controls";
import { Pager } from "../components/Pager";
import { Await, EmptyState } from "../components/states";
import { counted, formatTime } from "../lib/format";
import { versionOf } from "../lib/versions";
import { displayYaml } from "./display";

/** Beyond this many differing lines, finding the shortest diff would freeze the page. */
const MAX_EDIT_LENGTH = 1000;
const LINE_CLASSES: Record<string, string> = { "+": "tone-success", "-": "tone-error", "⋯": "muted" };

/** Shows a diff for each change on a page. `reveal` shows the values of Secrets. `version` is that of the view. */
export function ChangeList({ changes, reveal, version }: { changes: Changes; reveal: boolean; version: string }) {
  if (changes.value?.total === 0) return <EmptyState icon="note" title="No recorded changes" />;
  return (
    <Await state={changes}>
      {({ items, total, page, pages }) => (
        <>
          <div key={page} class="stack" tabIndex={0}>
            {items.map((change) => (
              <ChangeCard key={change.revision} change={change} reveal={reveal}>
                <StoredVersions change={change} viewed={version} />
              </ChangeCard>
            ))}
          </div>
          {pages > 1 && <Pager noun="change" {...{ total, page, pages }} onChange={changes.setPage} />}
        </>
      )}
    </Await>
  );
}

/** Says in which version a change is shown, unless that is the `viewed` one. The trace has objects as they are stored. */
function StoredVersions({ change: { before, after }, viewed }: { change: Change; viewed: string }) {
  const versions = [
    ...new Set([before, after].flatMap((object) => (object?.apiVersion ? versionOf(object.apiVersion) : []))),
  ];
  if (versions.every((version) => version === viewed)) return null;
  return (
    <p class="muted">
      <Badge tone="warning">stored as {versions.join(", then ")}</Badge>{" "}
      {versions.length > 1
        ? "The difference includes the conversion."
        : `The fields may differ from those of ${viewed}.`}
    </p>
  );
}

/** Shows one change with its writer and its diff. The children stand above the diff. */
export function ChangeCard({ change, reveal, children }: RenderableProps<{ change: Change; reveal: boolean }>) {
  const { before, after, action, client, reason, repeats, receivers } = change;
  const lines = useMemo(() => diffLines(change, reveal), [change.revision, reveal]);
  return (
    <article class="card">
      <div class="row">
        {!before && <Badge tone="success">Added</Badge>}
        {before && after && <Badge tone="note">Modified</Badge>}
        {!after && <Badge tone="error">Deleted</Badge>}
        <span class="grow">{objectId((after ?? before)!.metadata)}</span>
        <code class="muted">{formatTime(change.time)}</code>
      </div>
      <p class="message">
        <strong>{action}</strong> by {client}
        {reason && `, because ${reason}`}
      </p>
      {repeats > 0 && <p class="muted">The trace has only counted {counted(repeats, "change")} before this one.</p>}
      {receivers && <p class="muted">Received by the watches of {receivers}</p>}
      {children}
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
  const newYaml = after ? displayYaml(after, reveal, before ?? undefined) : "";
  const patch = structuredPatch("", "", oldYaml, newYaml, "", "", { context: 2, maxEditLength: MAX_EDIT_LENGTH });
  if (patch) return patch.hunks.flatMap(({ lines }) => ["⋯", ...lines]).slice(1);
  const prefixed = (sign: string, yaml: string) =>
    yaml
      .split("\n")
      .slice(0, -1)
      .map((line) => sign + line);
  return [...prefixed("-", oldYaml), ...prefixed("+", newYaml)];
}
