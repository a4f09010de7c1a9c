/** What a section has about one object: who created and deleted it, its changes and its Events. */

import { useState } from "preact/hooks";
import { useTrace, type TracedObject } from "../api/trace";
import { Badge, ShowMore } from "../components/controls";
import { Panel } from "../components/Panel";
import { Await, EmptyState } from "../components/states";
import { Tabs } from "../components/Tabs";
import { counted, formatTime } from "../lib/format";
import type { Params } from "../lib/route";
import { ChangeList } from "../objects/ChangeList";
import { EventCard, type KubeEvent } from "../objects/EventList";
import { timelineLink } from "./links";

const STATE_TONES = {
  Exists: "success",
  Terminating: "warning",
  Deleted: "error",
  "Not found": "error",
  Unknown: "neutral",
} as const;

export function StateBadge({ state }: { state: TracedObject["state"] }) {
  return <Badge tone={STATE_TONES[state]}>{state}</Badge>;
}

export function HistoryPanel({ params: { section, object, details } }: { params: Params }) {
  const history = useTrace("object", { section, object });
  const [page, setPage] = useState(0);
  const changes = { ...useTrace("changes", { section, object, page: String(page) }), setPage };
  return (
    <Panel
      title={history.value?.title ?? object!}
      controls={history.value && <StateBadge state={history.value.state} />}
    >
      <Await state={history}>
        {({ statements, requests, events }) => (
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
                  <a href={timelineLink({ about: object })}>Show {counted(requests, "request")} in the timeline</a>
                </li>
              )}
            </ul>
            <Tabs
              parameter="details"
              selected={details}
              tabs={[
                {
                  id: "changes",
                  label: "Changes",
                  count: changes.value?.total,
                  tone: "note",
                  // The trace has placeholders for the values of Secrets, which show whether a value has changed.
                  content: <ChangeList changes={changes} reveal />,
                },
                { id: "events", label: "Events", count: events.length, content: <Events events={events} /> },
              ]}
            />
          </>
        )}
      </Await>
    </Panel>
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
