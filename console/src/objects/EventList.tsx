/** The Events that refer to an object. They are polled, because the table already holds this tab's one watch. */

import { list, type KubeObject } from "../api/kubernetes";
import { Badge, ShowMore } from "../components/controls";
import { Await, EmptyState } from "../components/states";
import { counted, formatAge } from "../lib/format";
import { useNow, usePolled } from "../lib/hooks";

const REFRESH_SECONDS = 2;

export interface KubeEvent extends KubeObject {
  involvedObject: { uid?: string };
  type?: string;
  reason?: string;
  message?: string;
  count?: number;
  eventTime?: string | null;
  lastTimestamp?: string | null;
  series?: { count: number; lastObservedTime: string };
  source?: { component?: string };
  reportingComponent?: string;
}

function lastSeen(event: KubeEvent): string {
  return event.series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? event.metadata.creationTimestamp;
}

/** Returns the events of an object, newest first. Those of an earlier object with the same name are left out. */
async function listEvents({ kind, metadata: { name, namespace, uid } }: KubeObject): Promise<KubeEvent[]> {
  const path = namespace ? `/api/v1/namespaces/${namespace}/events` : "/api/v1/events";
  const fieldSelector = `involvedObject.kind=${kind},involvedObject.name=${name.replace(/[\\,=]/g, "\\$&")}`;
  return (await list<KubeEvent>(path, { fieldSelector }))
    .filter(({ involvedObject }) => (involvedObject.uid ?? uid) === uid)
    .sort((a, b) => Date.parse(lastSeen(b)) - Date.parse(lastSeen(a)));
}

export function EventList({ object }: { object: KubeObject }) {
  const state = usePolled(() => listEvents(object), REFRESH_SECONDS);
  const now = useNow();
  if (state.value?.length === 0)
    return (
      <EmptyState icon="note" title="No events">
        Events that controllers record for this object appear here.
      </EmptyState>
    );
  return (
    <Await state={state}>
      {(events) => (
        <div class="stack" tabIndex={0}>
          <ShowMore items={events}>
            {(event) => <EventCard event={event} when={`${formatAge(lastSeen(event), now)} ago`} />}
          </ShowMore>
        </div>
      )}
    </Await>
  );
}

/** Shows an Event. `when` says when it was last seen. */
export function EventCard({ event, when }: { event: KubeEvent; when: string }) {
  const count = event.series?.count ?? event.count ?? 1;
  const details = [event.reportingComponent || event.source?.component, count > 1 && counted(count, "time"), when];
  return (
    <article class="card">
      <div class="row">
        <Badge tone={event.type === "Warning" ? "warning" : "neutral"}>{event.type || "Normal"}</Badge>
        <strong class="grow">{event.reason}</strong>
        <span class="muted">{details.filter(Boolean).join(" · ")}</span>
      </div>
      <p class="message">{event.message}</p>
    </article>
  );
}
