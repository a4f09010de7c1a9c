/** The playground's editors beside the result, which follows every edit. */

import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import { sample, validate, type Validation } from "../api/tools";
import { Select } from "../components/controls";
import { Await, ErrorBanner } from "../components/states";
import { YamlEditor } from "../editor/YamlEditor";
import { useAsync } from "../lib/hooks";
import type { Params } from "../lib/route";
import { EDITOR_TITLES, type Draft, type EditorName } from "./draft";
import { problemsOf, Result, type Position } from "./Result";

const TYPING_PAUSE_MS = 200;

interface DraftProps {
  draft: Draft;
  onEdit: (changes: Partial<Draft>) => void;
}

export function Workbench({ draft, params, onEdit }: DraftProps & { params: Params }) {
  const { crd, kubeVersion, object, strict } = draft;
  const oldObject = draft.isUpdate ? draft.oldObject : "";
  const subresource = draft.isUpdate && draft.isStatus ? "status" : "";
  const input = { crd, kubeVersion, object, oldObject, subresource, strict };
  // The verb is kept with its result, so that the verdict on a create is never shown as that on an update.
  const verb = subresource ? "Status update" : oldObject.trim() ? "Update" : "Create";
  const state = useAsync(async () => ({ ...(await validate(input)), verb }), Object.values(input), TYPING_PAUSE_MS);
  const [jumpTo, setJumpTo] = useState<Position>();
  const shared = { draft, onEdit, jumpTo, validation: state.value };
  return (
    <div class="split workbench">
      <EditorPane name="crd" {...shared} />
      <div class="pane">
        <EditorPane name="object" {...shared}>
          <SampleButtons
            draft={draft}
            onEdit={onEdit}
            versions={state.value?.analysis.servedVersions ?? []}
            initialVersion={params.version}
          />
        </EditorPane>
        {draft.isUpdate && <EditorPane name="oldObject" {...shared} />}
      </div>
      <section class="pane" aria-label="Result" aria-busy={state.pending}>
        <Await state={state}>
          {(validation) => (
            <Result validation={validation} verb={validation.verb} tab={params.tab} onJump={setJumpTo} />
          )}
        </Await>
      </section>
    </div>
  );
}

interface EditorPaneProps extends DraftProps {
  name: EditorName;
  validation?: Validation;
  jumpTo?: Position;
  /** Controls for the title bar. */
  children?: ComponentChildren;
}

/** Shows one of the three editors, with the findings that belong to it on their lines. */
function EditorPane({ name, draft, onEdit, validation, jumpTo, children }: EditorPaneProps) {
  const annotations = useMemo(() => {
    const pruned = name === "object" ? validation?.write?.pruned : [];
    const findings = validation && problemsOf(validation).filter(({ file }) => file === name);
    // The faults of the old object do not decide the result, so they are only warnings, and easy to overlook.
    const marks =
      name === "oldObject"
        ? findings
            ?.filter(({ severity }) => severity === "warning")
            .map(({ line, message }) => ({ line, className: "tone-warning label-below", label: message }))
        : pruned?.map(({ line }) => ({ line, className: "tone-warning", label: "pruned" }));
    return { findings, marks };
  }, [validation]);
  return (
    <section class="pane">
      <div class="title-bar">
        <h2 class="grow">{EDITOR_TITLES[name]}</h2>
        {children}
      </div>
      <YamlEditor
        label={EDITOR_TITLES[name]}
        value={draft[name]}
        onChange={(value) => onEdit({ [name]: value })}
        jumpTo={jumpTo?.editor === name ? jumpTo : undefined}
        {...annotations}
      />
    </section>
  );
}

/** Replaces the object with a generated one, in one of the CRD's served `versions`. */
function SampleButtons({
  draft,
  onEdit,
  versions,
  initialVersion,
}: DraftProps & { versions: string[]; initialVersion?: string }) {
  const [chosen, setChosen] = useState(initialVersion);
  const [status, setStatus] = useState<{ busy?: boolean; error?: Error }>({});
  const version = versions.find((version) => version === chosen) ?? versions[0];

  async function generate(full: boolean) {
    setStatus({ busy: true });
    try {
      onEdit({ object: await sample(draft, version, full) });
      setStatus({});
    } catch (error) {
      setStatus({ error: error as Error });
    }
  }

  const disabled = !version || status.busy;
  return (
    <>
      {version && <Select label="Sample" value={version} options={versions} onChange={setChosen} />}
      <button class="button" title="Generate the required fields" disabled={disabled} onClick={() => generate(false)}>
        Minimal
      </button>
      <button class="button" title="Generate all fields" disabled={disabled} onClick={() => generate(true)}>
        Full
      </button>
      <ErrorBanner error={status.error} />
    </>
  );
}
