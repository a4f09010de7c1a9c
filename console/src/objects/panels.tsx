/** The panels that open beside the table. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { objectId, type Resource } from "../api/kubernetes";
import type { Change, LiveTable } from "../api/liveTable";
import { Badge, Checkbox } from "../components/controls";
import { Icon } from "../components/Icon";
import { EmptyState } from "../components/states";
import { Tabs } from "../components/Tabs";
import { navigate } from "../lib/route";
import { ChangeList } from "./ChangeList";
import { isSecret } from "./display";
import { EventList } from "./EventList";
import { ManagedYaml } from "./ManagedYaml";
import { Ownership } from "./Ownership";

/** Shows one object. After its deletion, its last state and its changes remain. */
export function ObjectPanel({
  id,
  table,
  resources,
  tab,
}: {
  id: string;
  table: LiveTable;
  resources: Resource[];
  tab?: string;
}) {
  const [reveal, setReveal] = useState(false);
  const changes = table.changes.filter(({ metadata }) => objectId(metadata) === id);
  const live = table.rows.find(({ object }) => objectId(object.metadata) === id)?.object;
  const object = live ?? changes[0]?.before;
  if (!object) {
    return (
      <Panel title={id}>
        <EmptyState icon="search" title="Not found">
          The object appears here if it is created.
        </EmptyState>
      </Panel>
    );
  }
  const { uid, deletionTimestamp } = object.metadata;
  const controls = (
    <>
      {!live && <Badge tone="error">Deleted</Badge>}
      {live && deletionTimestamp && <Badge tone="warning">Terminating</Badge>}
      {isSecret(object) && <Checkbox label="Reveal values" value={reveal} onChange={setReveal} />}
    </>
  );
  return (
    <Panel title={id} controls={controls}>
      <Tabs
        selected={tab}
        tabs={[
          { id: "yaml", label: "YAML", content: <ManagedYaml object={object} reveal={reveal} /> },
          {
            id: "ownership",
            label: "Ownership",
            content: <Ownership key={uid} object={object} resources={resources} />,
          },
          { id: "events", label: "Events", content: <EventList key={uid} object={object} /> },
          {
            id: "changes",
            label: "Changes",
            count: changes.length,
            tone: "note",
            content: <ChangeList changes={changes} reveal={reveal} />,
          },
        ]}
      />
    </Panel>
  );
}

/** Shows the changes to all objects of the table. */
export function RecentChangesPanel({ changes }: { changes: Change[] }) {
  return (
    <Panel title="Recent changes">
      <ChangeList changes={changes} reveal={false} />
    </Panel>
  );
}

/** A panel takes the focus when it opens. Escape closes it and gives the focus back. */
function Panel({
  title,
  controls,
  children,
}: {
  title: string;
  controls?: ComponentChildren;
  children: ComponentChildren;
}) {
  const panel = useRef<HTMLElement>(null);
  const opener = useRef(document.activeElement as HTMLElement | null);
  useLayoutEffect(() => panel.current!.focus(), []);

  function close() {
    navigate({ object: "", changes: "" });
    opener.current?.focus();
  }

  return (
    <section
      class="pane panel"
      aria-label={title}
      tabIndex={-1}
      ref={panel}
      onKeyDown={(event) => event.key === "Escape" && !event.defaultPrevented && close()}
    >
      <div class="heading">
        <h2>{title}</h2>
        {controls}
        <button class="button quiet" aria-label="Close" onClick={close}>
          <Icon name="close" />
        </button>
      </div>
      {children}
    </section>
  );
}
