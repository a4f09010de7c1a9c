/**
 * What a section has about one object: who created and deleted it, its writes, its Events and its last state.
 *
 * Secrets are revealed. The trace has only placeholders for their values, which show whether a value has changed.
 */

import { useState } from "preact/hooks";
import { useTrace, type TimelineRow, type TracedObject, type Writes } from "../api/trace";
import type { KubeObject } from "../api/kubernetes";
import { Badge, ShowMore } from "../components/controls";
import { Pager } from "../components/Pager";
import { Panel } from "../components/Panel";
import { Await, EmptyState } from "../components/states";
import { Tabs } from "../components/Tabs";
import { counted, formatTime } from "../lib/format";
import type { Params } from "../lib/route";
import { ChangeCard } from "../objects/ChangeList";
import { displayYaml } from "../objects/display";
import { EventCard, type KubeEvent } from "../objects/EventList";
import { timelineLink } from "./links";
import { Remarks, Repeats, RowBadge } from "./Row";
import { useScrollToCurrent } from "./scrolling";

const STATE_TONES = {
  Exists: "success",
  Existed: "neutral",
  Terminating: "warning",
  "Was terminating": "neutral",
  Deleted: "error",
  "Not found": "error",
  Unknown: "neutral",
} as const;

export function StateBadge({ state }: { state: TracedObject["state"] }) {
  return <Badge tone={STATE_TONES[state]}>{state}</Badge>;
}

export function HistoryPanel({ params, takesFocus }: { params: Params; takesFocus: boolean }) {
  const { section, object, details } = params;
  const history = useTrace("object", { section, object });
  const [page, setPage] = useState<number>();
  const writes = useTrace("writes", { section, object, page: page?.toString() });
  return (
    <Panel
      title={history.value?.title ?? object!}
      takesFocus={takesFocus}
      controls={history.value && <StateBadge state={history.value.state} />}
    >
      <Await state={history}>
        {({ statements, requests, firstRequest, events, final }) => (
          <>
            <ul class="statements" aria-label="Creation and deletion" tabIndex={0}>
              {statements.map(({ text, time }) => (
                <li>
                  <span class="grow">{text}</span>
                  {time !== null && <code class="muted">{formatTime(time)}</code>}
                </li>
              ))}
              {requests > 0 && (
                <li>
                  <a href={timelineLink({ about: object, at: String(firstRequest) })}>
                    Show {counted(requests, "request")} in the timeline
                  </a>
                </li>
              )}
            </ul>
            <Tabs
              parameter="details"
              selected={details}
              tabs={[
                {
                  id: "writes",
                  label: "Writes",
                  count: writes.value?.total,
                  tone: "note",
                  content: <Await state={writes}>{(value) => <WriteList writes={value} onPage={setPage} />}</Await>,
                },
                { id: "events", label: "Events", count: events.length, content: <Events events={events} /> },
                ...(final
                  ? [{ id: "final", label: "Last recorded state", content: <LastState object={final} /> }]
                  : []),
              ]}
            />
          </>
        )}
      </Await>
    </Panel>
  );
}

function WriteList({ writes, onPage }: { writes: Writes; onPage: (page: number) => void }) {
  const list = useScrollToCurrent<HTMLDivElement>(writes);
  const { items, total, page, pages, current, waitEnd } = writes;
  if (!total) return <EmptyState icon="note" title="No writes to this object" />;
  const cards = items.map((write) =>
    "revision" in write ? (
      <ChangeCard change={write} reveal>
        <Remarks row={write} />
      </ChangeCard>
    ) : (
      <RequestCard row={write} />
    ),
  );
  if (current !== null && current >= 0 && current <= items.length) {
    const marker = (
      <p class="wait-end tone-warning" aria-current="time">
        The wait ended at {formatTime(waitEnd!)}. Later writes are above.
      </p>
    );
    cards.splice(current, 0, marker);
  }
  return (
    <>
      <div key={page} ref={list} class="stack writes" tabIndex={0}>
        {cards}
      </div>
      {pages > 1 && <Pager noun="write" {...{ total, page, pages }} onChange={onPage} />}
    </>
  );
}

function RequestCard({ row }: { row: TimelineRow }) {
  return (
    <article class="card">
      <div class="row">
        <RowBadge row={row} />
        <span class="grow">
          <strong>{row.action}</strong> by {row.client}
          <Repeats row={row} />
        </span>
        <code class="muted">{formatTime(row.time)}</code>
      </div>
      <div>
        <Remarks row={row} />
      </div>
    </article>
  );
}

function LastState({ object }: { object: KubeObject }) {
  return (
    <div class="stack" tabIndex={0}>
      <pre>{displayYaml(object, true)}</pre>
    </div>
  );
}

function Events({ events }: { events: { time: number; event: KubeEvent }[] }) {
  if (!events.length) return <EmptyState icon="note" title="No events in this section" />;
  return (
    <div class="stack" tabIndex={0}>
      <ShowMore items={events}>{({ time, event }) => <EventCard event={event} when={formatTime(time)} />}</ShowMore>
    </div>
  );
}
