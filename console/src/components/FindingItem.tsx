/** An error, warning or note. */

import type { ComponentChildren } from "preact";
import type { Finding } from "../api/tools";
import { Icon } from "./Icon";

/** Shows a finding with its advice. The children say where it is. */
export function FindingItem({ finding, children }: { finding: Finding; children?: ComponentChildren }) {
  return (
    <div class="finding">
      <span role="img" aria-label={finding.severity}>
        <Icon name={finding.severity} />
      </span>
      <div>
        {!finding.rule && <code class="path">{finding.field}</code>}
        <p class={finding.message.includes("\n") ? "message mono" : "message"}>{finding.message}</p>
        {finding.why && (
          <p class="muted">
            {finding.why} {finding.fix}
          </p>
        )}
        <p class="location">
          {children}
          {finding.rule && <code>{finding.rule}</code>}
        </p>
      </div>
    </div>
  );
}
