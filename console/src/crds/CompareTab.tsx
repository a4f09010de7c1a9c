/** The differences between two versions of a CRD, classified as `crdkit diff` does. */

import { compare, type ToolInput, type VersionChange } from "../api/tools";
import { Badge, Select, ShowMore } from "../components/controls";
import { Await, EmptyState } from "../components/states";
import { useAsync } from "../lib/hooks";
import { navigate } from "../lib/route";
import { toYaml } from "../lib/yaml";

/** The tone of each verdict, from worst to best. */
const VERDICTS = { breaking: "error", review: "warning", compatible: "success" } as const;

/** Compares the version `to` with `from`, which defaults to the first other version. */
export function CompareTab({
  input,
  versions,
  from: requested,
  to,
}: {
  input: ToolInput;
  versions: string[];
  from?: string;
  to: string;
}) {
  const others = versions.filter((version) => version !== to);
  const from = others.find((version) => version === requested) ?? others[0];
  if (!from) {
    return (
      <EmptyState icon="note" title="This CRD has only one version">
        To compare two revisions of a file, run <code>crdkit diff</code>.
      </EmptyState>
    );
  }
  return (
    <>
      <div class="toolbar">
        <Select
          label="For a client that moves from"
          value={from}
          options={others}
          onChange={(from) => navigate({ from })}
        />
        <Select label="to" value={to} options={versions} onChange={(version) => navigate({ version })} />
      </div>
      <Comparison key={`${from} ${to}`} input={input} from={from} to={to} />
    </>
  );
}

function Comparison({ input, from, to }: { input: ToolInput; from: string; to: string }) {
  const state = useAsync(() => compare(input, from, to), [input.crd]);
  const rank = (change: VersionChange) => Object.keys(VERDICTS).indexOf(change.verdict);
  if (state.value?.length === 0)
    return (
      <EmptyState icon="success" title="No differences">
        Descriptions are not compared.
      </EmptyState>
    );
  return (
    <Await state={state}>
      {(changes) => (
        <div class="stack" tabIndex={0}>
          <ShowMore items={changes.toSorted((a, b) => rank(a) - rank(b))}>
            {(change) => <ChangeCard change={change} />}
          </ShowMore>
        </div>
      )}
    </Await>
  );
}

function ChangeCard({
  change: { verdict, undecided, path, message, example, oldObject, outcome },
}: {
  change: VersionChange;
}) {
  return (
    <div class="card">
      <div class="row">
        <Badge tone={VERDICTS[verdict]}>{undecided ? "undecided" : verdict}</Badge>
        <code>{path}</code>
        <span class="muted">{message}</span>
      </div>
      {example && (
        <details>
          <summary>Example</summary>
          {oldObject && <pre>{`# Before the update\n${toYaml(oldObject)}`}</pre>}
          <pre>{toYaml(example)}</pre>
          <p class="error-text">{outcome}</p>
        </details>
      )}
    </div>
  );
}
