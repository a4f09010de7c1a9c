/** The requests of a section, its notes, waits and log lines, and its changes that have no request. */

import { useTrace, type Section, type Timeline } from "../api/trace";
import { Checkbox, Search, Select } from "../components/controls";
import { Pager } from "../components/Pager";
import { Await, EmptyState } from "../components/states";
import { navigate, replaceParams, type Params } from "../lib/route";
import { Row } from "./Row";
import { useScrollToCurrent } from "./scrolling";
import { TimeAxis } from "./TimeAxis";

/**
 * URL parameters: `about` (an object's ID, or some words), `client`, `status`, `discovery=shown`, `logs=hidden`, and
 * either `page` or `at` (a time in Unix seconds).
 */
export function TimelineTab({ section, params }: { section: Section; params: Params }) {
  const { about, client, status, discovery, logs, at, page } = params;
  const state = useTrace("timeline", { section: params.section, about, client, status, discovery, logs, at, page });
  return (
    <>
      <Filters params={params} timeline={state.value} hasLogs={section.hasLogs} />
      <Await state={state}>
        {(timeline) => (
          <>
            <TimeAxis
              section={section}
              timeline={timeline}
              time={Number(at) || (timeline.items[0]?.time ?? section.start)}
              onChange={(time) => replaceParams({ at: String(time), page: "" })}
            />
            {timeline.items.length ? (
              <Rows timeline={timeline} />
            ) : (
              <EmptyState icon="search" title="Nothing matches">
                No row of this section passes the filters.
              </EmptyState>
            )}
            <Pager noun="row" {...timeline} onChange={(page) => navigate({ page: String(page), at: "" })} />
          </>
        )}
      </Await>
    </>
  );
}

function Filters({ params, timeline, hasLogs }: { params: Params; timeline?: Timeline; hasLogs: boolean }) {
  const { about = "", client = "", status = "", discovery, logs } = params;
  return (
    <div class="toolbar">
      <Search
        primary
        label="Find a name, message or value"
        value={about}
        onChange={(about) => replaceParams({ about, page: "" })}
      />
      {hasLogs && (
        <Checkbox
          label="Logs"
          value={logs !== "hidden"}
          onChange={(isShown) => navigate({ logs: isShown ? "" : "hidden", page: "" })}
        />
      )}
      <Checkbox
        label="Discovery"
        hint="Successful reads of paths such as /api, /apis, /openapi and /version"
        value={discovery === "shown"}
        onChange={(isShown) => navigate({ discovery: isShown ? "shown" : "", page: "" })}
      />
      <Select
        label="Client"
        placeholder="All"
        value={client}
        options={timeline?.clients ?? []}
        onChange={(client) => navigate({ client, page: "" })}
      />
      <Select
        label="Status"
        placeholder="All"
        value={status}
        options={timeline?.statuses ?? []}
        onChange={(status) => navigate({ status, page: "" })}
      />
    </div>
  );
}

/** Lists the rows of a page, scrolled to the current one or else to the first. */
function Rows({ timeline }: { timeline: Timeline }) {
  const list = useScrollToCurrent<HTMLOListElement>(timeline);
  return (
    <ol ref={list} class="timeline" tabIndex={0}>
      {timeline.items.map((row, index) => (
        <Row row={row} isCurrent={index === timeline.current} />
      ))}
    </ol>
  );
}
