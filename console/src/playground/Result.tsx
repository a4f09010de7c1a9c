/** The server's response to the contents of the playground. */

import { useMemo } from "preact/hooks";
import type { Finding, Validation, VersionCosts, Write } from "../api/tools";
import { ShowMore } from "../components/controls";
import { CostList } from "../components/costs";
import { FindingItem } from "../components/FindingItem";
import { Icon } from "../components/Icon";
import { EmptyState } from "../components/states";
import { Tabs } from "../components/Tabs";
import { YamlEditor } from "../editor/YamlEditor";
import { toJson } from "../lib/json";
import { linePaths, toYaml } from "../lib/yaml";
import { EDITOR_TITLES, type EditorName } from "./draft";

export interface Position {
  editor: EditorName;
  line: number;
}

interface Props {
  validation: Validation;
  onJump: (position: Position) => void;
}

/** Returns the findings for the objects and then for the CRD, without notes on style. */
export function problemsOf({ analysis, write }: Validation): Finding[] {
  return [...(write?.findings ?? []), ...analysis.findings].filter(
    ({ rule, severity }) => !(rule && severity === "note"),
  );
}

/** Shows whether the write is accepted, above tabs with the details. `verb` names the write, such as "Create". */
export function Result({ validation, verb, tab, onJump }: Props & { verb: string; tab?: string }) {
  const { write, analysis } = validation;
  const tone = write?.accepted ? "success" : "error";
  const objectTab = write?.object ? (
    <FinalObject write={write} />
  ) : (
    <EmptyState icon="note" title="No object to show">
      Fix the errors in the summary first.
    </EmptyState>
  );
  return (
    <>
      <div class={`title-bar verdict tone-${tone}`} role="status">
        <Icon name={tone} />
        <h2>{write ? `${verb} ${write.accepted ? "accepted" : "rejected"}` : "CRD rejected"}</h2>
      </div>
      <Tabs
        selected={tab}
        tabs={[
          { id: "summary", label: "Summary", content: <Summary validation={validation} onJump={onJump} /> },
          { id: "object", label: "Resulting object", content: objectTab },
          { id: "costs", label: "Rule costs", content: <Costs versions={analysis.costs} onJump={onJump} /> },
        ]}
      />
    </>
  );
}

function Summary({ validation, onJump }: Props) {
  const { ofCrd = [], ofObjects = [] } = Object.groupBy(problemsOf(validation), ({ file }) =>
    file === "crd" ? "ofCrd" : "ofObjects",
  );

  function renderFinding(finding: Finding) {
    const position = { editor: finding.file as EditorName, line: finding.line };
    return (
      <FindingItem finding={finding}>
        <button class="link" onClick={() => onJump({ ...position })}>
          {EDITOR_TITLES[position.editor]}, line {position.line}
        </button>
      </FindingItem>
    );
  }

  return (
    <div class="stack" tabIndex={0}>
      <ShowMore items={ofObjects}>{renderFinding}</ShowMore>
      {validation.write?.object && <Mutations write={validation.write} />}
      {ofCrd.length > 0 && <h3>Problems in the CRD</h3>}
      <ShowMore items={ofCrd}>{renderFinding}</ShowMore>
    </div>
  );
}

/** Lists the fields that the server added as defaults, and those that it dropped. */
function Mutations({ write: { defaulted, pruned } }: { write: Write }) {
  return (
    <>
      <h3>Defaulted</h3>
      {!defaulted.length && <p class="muted">No defaults were applied.</p>}
      <ShowMore items={defaulted}>
        {({ field, value }) => (
          <p class="mutation tone-success">
            <code>{field}</code>
            <code>{toJson(value)}</code>
          </p>
        )}
      </ShowMore>
      <h3>Pruned</h3>
      {!pruned.length && <p class="muted">No fields were dropped.</p>}
      <ShowMore items={pruned}>
        {({ field, reason }) => (
          <p class="mutation tone-warning">
            <code>{field}</code>
            <span>{reason}</span>
          </p>
        )}
      </ShowMore>
    </>
  );
}

/** Shows the object after pruning and defaulting, with the defaults highlighted. */
function FinalObject({ write }: { write: Write }) {
  const content = useMemo(() => {
    const value = toYaml(write.object);
    const defaulted = new Set(write.defaulted.map(({ path }) => toJson(path)));
    const marks = linePaths(value).flatMap((path, index) => {
      const isInDefault = path.some((_, depth) => defaulted.has(toJson(path.slice(0, depth + 1))));
      const label = defaulted.has(toJson(path)) ? "defaulted" : undefined;
      return isInDefault ? { line: index + 1, className: "tone-success", label } : [];
    });
    return { value, marks };
  }, [write]);
  return <YamlEditor label="Resulting object" {...content} />;
}

function Costs({ versions, onJump }: { versions: VersionCosts[]; onJump: Props["onJump"] }) {
  const withRules = versions.filter(({ rules, error }) => rules.length || error);
  if (!withRules.length)
    return (
      <EmptyState icon="note" title="No CEL rules found">
        Add them with <code>x-kubernetes-validations</code>.
      </EmptyState>
    );
  return (
    <div class="stack">
      {withRules.map((costs) => (
        <CostList
          costs={costs}
          link={({ name, line }) => (
            <button class="link" onClick={() => onJump({ editor: "crd", line })}>
              {name}
            </button>
          )}
        />
      ))}
    </div>
  );
}
