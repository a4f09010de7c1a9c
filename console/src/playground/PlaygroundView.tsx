/** The Playground view: loads a draft, and offers the settings that it is validated with. */

import { useLayoutEffect, useState } from "preact/hooks";
import { CRDS_PATH } from "../api/crds";
import { listMetadata } from "../api/kubernetes";
import type { Session } from "../api/session";
import { Badge, Checkbox, Select } from "../components/controls";
import { Await, Banner, ErrorBanner } from "../components/states";
import { useAsync } from "../lib/hooks";
import { navigate, type Params } from "../lib/route";
import { draftKey, emptyDraft, loadEdits, newDraft, saveEdits, type Draft } from "./draft";
import { Workbench } from "./Workbench";

interface Props {
  session: Session;
  params: Params;
}

/** URL parameters: `name` and `version` of a CRD on the server, or a `file` and the ID of its `problem`; and `tab`. */
export function PlaygroundView(props: Props) {
  return <Playground key={draftKey(props.params)} {...props} />;
}

/** Holds the user's edits, and lays them over the draft that the URL names. */
function Playground({ session, params }: Props) {
  const crds = useAsync(() => listMetadata(CRDS_PATH), [session.filesRevision]);
  const initial = useAsync(() => newDraft(params, session), [params.version, session.filesRevision]);
  const [edits, setEdits] = useState(() => loadEdits(params));
  const [isSaved, setSaved] = useState(true);
  // Edits stay within reach if their CRD has been deleted or the server has stopped.
  const base = initial.value ?? (Object.keys(edits).length ? emptyDraft(session.kubeVersion) : undefined);
  const draft = initial.value || initial.error ? base && { ...base, ...edits } : undefined;
  const isEdited = edits.startedFrom !== undefined;
  const isOutdated = isEdited && initial.value && edits.startedFrom !== initial.value.crd;
  useLayoutEffect(() => setSaved(saveEdits(params, edits)), [edits]);

  function edit(changes: Partial<Draft>) {
    // An edited CRD keeps its sample, since one from a newer CRD might not fit it.
    const sample = "crd" in changes && { object: base?.object };
    const origin = ("crd" in changes || "object" in changes) && { startedFrom: base?.crd };
    setEdits((previous) => ({ ...sample, ...origin, ...previous, ...changes }));
  }

  function reset() {
    if (!confirm("Discard your edits and start again?")) return;
    setEdits({});
    initial.retry();
  }

  return (
    <div class="pane">
      <h1 class="visually-hidden">Playground</h1>
      <div class="toolbar">
        <Select
          label="Start from"
          placeholder={params.file ?? "An example"}
          value={params.name ?? ""}
          options={crds.value?.map(({ metadata }) => metadata.name) ?? []}
          onChange={(name) => navigate({ name, version: "", file: "", problem: "" })}
        />
        {draft && <Settings draft={draft} kubeVersions={session.kubeVersions} onEdit={edit} />}
        <span class="grow" />
        {isEdited && <Badge tone="note">Edited</Badge>}
        <span class="muted">Nothing is stored.</span>
        <button class="button" onClick={reset}>
          Reset
        </button>
      </div>
      {draft && <ErrorBanner error={initial.error}>Only your edits are shown.</ErrorBanner>}
      {isOutdated && <Banner>The CRD has changed since you edited this draft. Reset starts from the new one.</Banner>}
      {!isSaved && <Banner>The browser's storage is full. Copy your edits before you leave this page.</Banner>}
      <Await state={{ ...initial, value: draft }}>
        {(draft) => <Workbench key={params.version} draft={draft} params={params} onEdit={edit} />}
      </Await>
    </div>
  );
}

function Settings({
  draft,
  kubeVersions,
  onEdit,
}: {
  draft: Draft;
  kubeVersions: string[];
  onEdit: (changes: Partial<Draft>) => void;
}) {
  return (
    <>
      <Select
        label="Kubernetes"
        value={draft.kubeVersion}
        options={kubeVersions}
        onChange={(kubeVersion) => onEdit({ kubeVersion })}
      />
      <Checkbox
        label="Test an update"
        hint="Adds the old object, for transition rules and ratcheting"
        value={draft.isUpdate}
        onChange={(isUpdate) => onEdit({ isUpdate, oldObject: draft.oldObject || draft.object })}
      />
      {draft.isUpdate && (
        <Checkbox
          label="Update /status"
          hint="Writes to the status subresource, as an operator does"
          value={draft.isStatus}
          onChange={(isStatus) => onEdit({ isStatus })}
        />
      )}
      <Checkbox
        label="Reject unknown fields"
        hint="fieldValidation=Strict, which is the default of kubectl"
        value={draft.strict}
        onChange={(strict) => onEdit({ strict })}
      />
    </>
  );
}
