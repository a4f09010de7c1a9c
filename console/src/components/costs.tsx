/** The estimated cost of CEL rules, as bars against their budgets. */

import type { ComponentChildren } from "preact";
import type { Cost, RuleCost, VersionCosts } from "../api/tools";
import { counted, formatNumber } from "../lib/format";
import { ShowMore } from "./controls";

function formatShare(share: number): string {
  if (share >= 10) return `${formatNumber(Math.round(share))}×`;
  return share > 0 && share < 0.001 ? "<0.1%" : `${(share * 100).toFixed(1)}%`;
}

/** Draws a cost as a share of its budget: amber above half of it, and red above all of it. */
function CostBar({ cost: { cost, limit, unbounded, error }, label }: { cost: Cost; label: string }) {
  if (error) return <pre class="error-text">{error}</pre>;
  const share = Number(cost) / limit;
  const percent = Math.min(share, 1) * 100;
  const summary = unbounded ? "Unbounded" : formatShare(share);
  return (
    <div class={`cost tone-${share > 1 ? "error" : share > 0.5 ? "warning" : "success"}`}>
      <div role="meter" aria-label={label} aria-valuenow={Math.round(percent)} aria-valuetext={summary}>
        <div style={{ width: `${percent}%` }} />
      </div>
      <span>
        <strong>{summary}</strong> {!unbounded && label}
      </span>
      {!unbounded && (
        <span>
          {formatNumber(cost)} / {formatNumber(limit)}
        </span>
      )}
    </div>
  );
}

/** Shows the cost of one expression, and how to reduce it if it is too high. */
export function RuleCostBar({ rule }: { rule: RuleCost }) {
  return (
    <>
      <CostBar cost={rule} label="of the rule budget" />
      {rule.advice.map((line) => (
        <p class="advice">{line}</p>
      ))}
    </>
  );
}

/** Lists the rules of a version, most expensive first. `link` renders the name of a rule. */
export function CostList({ costs, link }: { costs: VersionCosts; link: (rule: RuleCost) => ComponentChildren }) {
  const rules = costs.rules.toSorted((a, b) => Number(b.cost) - Number(a.cost));
  return (
    <>
      <div class="card shaded">
        <strong>
          {counted(rules.length, "expression")} in {costs.version}
        </strong>
        <CostBar cost={costs} label="of the schema budget" />
      </div>
      <ShowMore items={rules}>
        {(rule) => (
          <div class="card" key={rule.path}>
            <div class="row spread">
              {link(rule)}
              {rule.evaluations > 1 && <span class="muted">up to {counted(rule.evaluations, "evaluation")}</span>}
            </div>
            <pre>{rule.expression}</pre>
            <RuleCostBar rule={rule} />
          </div>
        )}
      </ShowMore>
    </>
  );
}
