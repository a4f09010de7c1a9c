/** An error, warning or note. */

import type { ComponentChildren } from "preact";
import type { Finding } from "../api/tools";
import { Icon } from "./Icon";

/** Returns the message of a finding, after its field path if the server would print one. */
export function findingText({ field, message, rule }: Finding): string {
  return field && !rule && !message.startsWith("unknown field") ? `${field}: ${message}` : message;
}

/** Shows a finding with its advice. The children say where it is. */
export function FindingItem({ finding, children }: { finding: Finding; children?: ComponentChildren }) {
  return (
    <div class="finding">
      <span role="img" aria-label={finding.severity}>
        <Icon name={finding.severity} />
      </span>
      <div>
        <p class={finding.message.includes("\n") ? "message mono" : "message"}>{findingText(finding)}</p>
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
