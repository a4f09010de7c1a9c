/** The requests of a section, its notes, and its changes that have no request. */

import { useTrace, type TimelineRow } from "../api/trace";
import { Badge, Search, Select } from "../components/controls";
import { Pager } from "../components/Pager";
import { Await, EmptyState } from "../components/states";
import { counted, formatTime } from "../lib/format";
import { linkWith, navigate, replaceParams, type Params } from "../lib/route";

/** URL parameters: `about` (an object's ID, or some words), `client`, `status` and `page`. */
export function TimelineTab({ params }: { params: Params }) {
  const { section, about = "", client = "", status = "", page } = params;
  const state = useTrace("timeline", { section, about, client, status, page });
  return (
    <>
      <div class="toolbar">
        <Search
          primary
          label="Filter by object"
          value={about}
          onChange={(about) => replaceParams({ about, page: "" })}
        />
        <Select
          label="Client"
          placeholder="All"
          value={client}
          options={state.value?.clients ?? []}
          onChange={(client) => navigate({ client, page: "" })}
        />
        <Select
          label="Status"
          placeholder="All"
          value={status}
          options={state.value?.statuses ?? []}
          onChange={(status) => navigate({ status, page: "" })}
        />
      </div>
      <Await state={state}>
        {({ items, total, page, pages }) => (
          <>
            {items.length ? (
              <ol key={page} class="timeline" tabIndex={0}>
                {items.map((row) => (
                  <Row row={row} />
                ))}
              </ol>
            ) : (
              <EmptyState icon="search" title="Nothing matches">
                No request, change or note of this section passes the filters.
              </EmptyState>
            )}
            <Pager noun="row" {...{ total, page, pages }} onChange={(page) => navigate({ page: String(page) })} />
          </>
        )}
      </Await>
    </>
  );
}

function Row({ row: { time, repeats, type, code, action, target, object, client, remarks } }: { row: TimelineRow }) {
  return (
    <li>
      <code class="muted">{formatTime(time)}</code>
      <Badge tone={code === null ? "note" : code >= 400 ? "error" : "neutral"}>{code ?? type}</Badge>
      <div>
        <div class="row spread">
          <span>
            <strong>{action}</strong> {object ? <a href={linkWith({ object })}>{target}</a> : target}
            {repeats > 0 && <span class="muted"> · {counted(repeats + 1, "time")}</span>}
          </span>
          {type !== "note" && <span class="muted">{client}</span>}
        </div>
        {remarks.map(({ label, text, tone }) => (
          <p class={`message remark tone-${tone}`}>
            <strong>{label}:</strong> {text}
          </p>
        ))}
      </div>
    </li>
  );
}
