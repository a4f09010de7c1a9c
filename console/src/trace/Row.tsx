/** A row of the timeline, and the parts of it that an object's history shows too. */

import type { TimelineRow } from "../api/trace";
import { Badge } from "../components/controls";
import { PanelLink } from "../components/Panel";
import { counted, formatTime } from "../lib/format";

const TONES = {
  request: "neutral",
  log: "neutral",
  error: "error",
  change: "note",
  note: "note",
  wait: "warning",
} as const;

export function Row({ row, isCurrent }: { row: TimelineRow; isCurrent: boolean }) {
  const { time, action, target, object, client, output } = row;
  return (
    <li aria-current={isCurrent ? "time" : undefined}>
      <code class="muted">{formatTime(time)}</code>
      <RowBadge row={row} />
      <div>
        {row.type === "log" || row.type === "error" ? (
          <pre>
            <span class="muted">{target}</span> {output}
          </pre>
        ) : (
          <div class="row spread">
            <span>
              <strong>{action}</strong> {object ? <PanelLink params={{ object }}>{target}</PanelLink> : target}
              <Repeats row={row} />
            </span>
            <span class="muted">{client}</span>
          </div>
        )}
        <Remarks row={row} />
      </div>
    </li>
  );
}

export function RowBadge({ row: { type, code } }: { row: TimelineRow }) {
  return <Badge tone={code !== null && code >= 400 ? "error" : TONES[type]}>{code ?? type}</Badge>;
}

export function Repeats({ row: { repeats, until } }: { row: TimelineRow }) {
  if (!repeats) return null;
  return (
    <span class="muted">
      {" "}
      · {counted(repeats + 1, "time")}
      {until !== null && ` until ${formatTime(until)}`}
    </span>
  );
}

export function Remarks({ row }: { row: Pick<TimelineRow, "remarks"> }) {
  return (
    <>
      {row.remarks.map(({ label, text, tone }) => (
        <p class={`message remark tone-${tone}`}>
          <strong>{label}:</strong> {text}
        </p>
      ))}
    </>
  );
}
