/** The differences between two versions of a CRD, classified as `crdkit diff` does. */

import type { CrdVersion } from "../api/crds";
import { compare, type ToolInput, type VersionChange } from "../api/tools";
import { Badge, ShowMore } from "../components/controls";
import { Await, EmptyState } from "../components/states";
import { VersionSelect } from "../components/VersionSelect";
import { useAsync } from "../lib/hooks";
import { navigate, type Params } from "../lib/route";
import { oldestFirst } from "../lib/versions";
import { toYaml } from "../lib/yaml";

/** The tone of each verdict, from worst to best. */
const VERDICTS = { breaking: "error", review: "warning", compatible: "success" } as const;

interface Props {
  input: ToolInput;
  versions: CrdVersion[];
  /** The version that the page shows. */
  current: string;
  params: Params;
}

/** URL parameters: the versions `from` and `to`. By default, they are the upgrade to `current`, or else from it. */
export function CompareTab({ input, versions, current, params }: Props) {
  const names = oldestFirst(versions.map(({ name }) => name));
  if (names.length === 1) {
    return (
      <EmptyState icon="note" title="This CRD has only one version">
        To compare two revisions of a file, run <code>crdkit diff</code>.
      </EmptyState>
    );
  }
  const to = names.find((name) => name === params.to) ?? (current === names[0] ? names[1]! : current);
  const others = names.filter((name) => name !== to);
  const from = others.find((name) => name === params.from) ?? names[names.indexOf(to) - 1] ?? others[0]!;
  return (
    <>
      <div class="toolbar">
        <VersionSelect
          label="For a client that moves from"
          value={from}
          options={names}
          versions={versions}
          onChange={(chosen) => navigate({ from: chosen, to: chosen === to ? from : to })}
        />
        <VersionSelect
          label="to"
          value={to}
          options={names}
          versions={versions}
          onChange={(chosen) => navigate({ from: chosen === from ? to : from, to: chosen })}
        />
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
