/** The tabs with the results of `crdkit cost` and `crdkit lint`. */

import type { Finding, VersionCosts } from "../api/tools";
import { ShowMore } from "../components/controls";
import { CostList } from "../components/costs";
import { FindingItem } from "../components/FindingItem";
import { EmptyState } from "../components/states";

/** Returns the URL of the field that contains a path in the CRD, if the path is inside a schema. */
type FieldLink = (crdPath: string) => string | undefined;

/** Lists the CEL rules of one version with their estimated costs. */
export function CostsTab({ costs, fieldLink }: { costs?: VersionCosts; fieldLink: FieldLink }) {
  if (!costs || !(costs.rules.length || costs.error)) {
    return (
      <EmptyState icon="note" title="This version has no CEL rules">
        Add them to the schema with <code>x-kubernetes-validations</code>.
      </EmptyState>
    );
  }
  return (
    <div class="stack">
      <p class="muted">
        The API server estimates the worst-case cost of each rule, and rejects a CRD that exceeds a budget.
      </p>
      <CostList costs={costs} link={(rule) => <a href={fieldLink(rule.path)}>{rule.name}</a>} />
    </div>
  );
}

/** Lists the lint findings of all versions, with likely bugs before notes on style. */
export function LintTab({ findings, fieldLink }: { findings: Finding[]; fieldLink: FieldLink }) {
  if (!findings.length)
    return (
      <EmptyState icon="success" title="No findings">
        This CRD passes every lint rule.
      </EmptyState>
    );
  const { bugs = [], style = [] } = Object.groupBy(findings, ({ severity }) =>
    severity === "note" ? "style" : "bugs",
  );

  function renderFinding(finding: Finding) {
    const link = fieldLink(finding.field);
    return (
      <div class="card">
        <FindingItem finding={finding}>{link ? <a href={link}>Show field</a> : finding.field}</FindingItem>
      </div>
    );
  }

  return (
    <div class="stack" tabIndex={0}>
      <h2>Likely bugs</h2>
      {!bugs.length && <p class="muted">None found in any version.</p>}
      <ShowMore items={bugs}>{renderFinding}</ShowMore>
      {style.length > 0 && <h2>Style</h2>}
      <ShowMore items={style}>{renderFinding}</ShowMore>
    </div>
  );
}
