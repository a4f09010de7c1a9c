/** The panels that open beside the table. */

import { useRef, useState } from "preact/hooks";
import { useLiveChanges, type Change } from "../api/changes";
import { objectId, type Resource } from "../api/kubernetes";
import type { LiveTable } from "../api/liveTable";
import { Badge, Checkbox, TerminatingBadge } from "../components/controls";
import { Panel } from "../components/Panel";
import { EmptyState } from "../components/states";
import { Tabs } from "../components/Tabs";
import type { Params } from "../lib/route";
import { versionOf } from "../lib/versions";
import { ChangeList } from "./ChangeList";
import { isSecret } from "./display";
import { EventList } from "./EventList";
import { ManagedYaml } from "./ManagedYaml";
import { Ownership } from "./Ownership";

/** Shows one object. After its deletion, its last state and its changes remain. */
export function ObjectPanel({
  id,
  table,
  resource,
  resources,
  params,
}: {
  id: string;
  table: LiveTable;
  resource: Resource;
  resources: Resource[];
  params: Params;
}) {
  const [reveal, setReveal] = useState(false);
  const [name, namespace] = id.split("/").reverse();
  const changes = useLiveChanges(table, resource, namespace, name);
  const newest = useRef<Change | undefined>(undefined);
  if (changes.value?.page === 0) newest.current = changes.value.items[0];
  const live = table.rows.find(({ object }) => objectId(object.metadata) === id)?.object;
  const object = live ?? newest.current?.after ?? newest.current?.before;
  if (!object) {
    return (
      <Panel title={id}>
        <EmptyState icon="search" title="Not found">
          The object appears here if it is created.
        </EmptyState>
      </Panel>
    );
  }
  const { uid } = object.metadata;
  const version = versionOf(object.apiVersion);
  const controls = (
    <>
      {live ? <TerminatingBadge metadata={live.metadata} /> : <Badge tone="error">Deleted</Badge>}
      {version !== resource.version && <Badge tone="warning">stored as {version}</Badge>}
      {isSecret(object) && <Checkbox label="Reveal values" value={reveal} onChange={setReveal} />}
    </>
  );
  return (
    <Panel title={id} controls={controls}>
      <Tabs
        selected={params.tab}
        tabs={[
          {
            id: "yaml",
            label: "YAML",
            content: <ManagedYaml object={object} served={resource.versions} reveal={reveal} only={params.manager} />,
          },
          {
            id: "ownership",
            label: "Ownership",
            content: <Ownership key={uid} object={object} resources={resources} />,
          },
          { id: "events", label: "Events", content: <EventList key={uid} object={object} /> },
          {
            id: "changes",
            label: "Changes",
            count: changes.value?.total,
            tone: "note",
            content: <ChangeList changes={changes} reveal={reveal} version={resource.version} />,
          },
        ]}
      />
    </Panel>
  );
}

/** Shows the changes to all objects of the table. */
export function RecentChangesPanel({
  table,
  resource,
  namespace,
}: {
  table: LiveTable;
  resource: Resource;
  namespace?: string;
}) {
  return (
    <Panel title="Recent changes">
      <ChangeList changes={useLiveChanges(table, resource, namespace)} reveal={false} version={resource.version} />
    </Panel>
  );
}
