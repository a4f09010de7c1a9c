/** The owners and the dependents of an object. */

import { collectionPath, listMetadata, objectId, type KubeObject, type Resource } from "../api/kubernetes";
import { Badge, ShowMore, TerminatingBadge } from "../components/controls";
import { Await } from "../components/states";
import { counted } from "../lib/format";
import { useAsync } from "../lib/hooks";
import { linkTo } from "../lib/route";

/** An object at the other end of an owner reference. `resource` is missing if its kind is not served. */
interface Related {
  resource?: Resource;
  kind: string;
  name: string;
  namespace?: string;
  controller?: boolean;
  deletionTimestamp?: string;
}

export function Ownership({ object, resources }: { object: KubeObject; resources: Resource[] }) {
  const owners = ownersOf(object, resources);
  const search = useAsync(() => findDependents(object, resources), []);
  return (
    <div class="stack">
      <h3>Owners</h3>
      {!owners.length && <p class="muted">This object has no owner references.</p>}
      {owners.map((owner) => (
        <RelatedCard {...owner} />
      ))}
      <div class="row spread">
        <h3>Dependents</h3>
        <button class="button quiet" onClick={search.retry}>
          Refresh
        </button>
      </div>
      <Await state={search}>
        {({ dependents, unreadable }) => (
          <>
            {!dependents.length && <p class="muted">Found no object that names this one as its owner.</p>}
            <ShowMore items={dependents}>{(dependent) => <RelatedCard {...dependent} />}</ShowMore>
            {unreadable.length > 0 && (
              <details>
                <summary>Could not search {counted(unreadable.length, "resource")}</summary>
                {unreadable.join(", ")}
              </details>
            )}
          </>
        )}
      </Await>
    </div>
  );
}

/** Resolves the owner references of an object to the resources that serve their kinds. */
function ownersOf({ metadata }: KubeObject, resources: Resource[]): Related[] {
  return (metadata.ownerReferences ?? []).map((reference) => {
    const group = reference.apiVersion.split("/").at(-2) ?? "";
    const resource = resources.find((resource) => resource.group === group && resource.kind === reference.kind);
    return { ...reference, resource, namespace: resource?.namespaced ? metadata.namespace : undefined };
  });
}

/** Searches every resource that could hold dependents, since the API has no index by owner. */
async function findDependents({ metadata: owner }: KubeObject, resources: Resource[]) {
  const dependents: Related[] = [];
  const unreadable: string[] = [];
  for (const resource of resources) {
    const isEvent = resource.id === "events" || resource.id === "events.events.k8s.io";
    if (isEvent || (owner.namespace && !resource.namespaced)) continue;
    try {
      for (const { metadata } of await listMetadata(collectionPath(resource, owner.namespace))) {
        const reference = metadata.ownerReferences?.find(({ uid }) => uid === owner.uid);
        if (reference)
          dependents.push({ ...metadata, resource, kind: resource.kind, controller: reference.controller });
      }
    } catch {
      unreadable.push(resource.id);
    }
  }
  return { dependents, unreadable };
}

function RelatedCard({ resource, kind, name, namespace, controller, deletionTimestamp }: Related) {
  const link =
    resource &&
    linkTo("objects", { resource: resource.id, namespace, object: objectId({ name, namespace }), tab: "ownership" });
  return (
    <div class="card">
      <div class="row spread">
        <a href={link}>
          {kind} {name}
        </a>
        {!resource && <Badge tone="warning">kind not served</Badge>}
        <TerminatingBadge metadata={{ deletionTimestamp }} />
        {controller && <Badge>controller reference</Badge>}
      </div>
    </div>
  );
}
