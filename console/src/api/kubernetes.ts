/** Discovery and lists of the Kubernetes API. */

import type { JsonObject } from "../lib/json";
import { queryString, type Params } from "../lib/route";
import { request } from "./http";

const DISCOVERY = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
const METADATA_LIST = "application/json;g=meta.k8s.io;v=v1;as=PartialObjectMetadataList";

/** An object of any kind. Only the metadata that the console uses is declared. */
export interface KubeObject extends JsonObject {
  apiVersion: string;
  kind: string;
  metadata: {
    name: string;
    namespace?: string;
    uid: string;
    resourceVersion: string;
    generation?: number;
    creationTimestamp: string;
    deletionTimestamp?: string;
    labels?: Record<string, string>;
    annotations?: Record<string, string>;
    ownerReferences?: { apiVersion: string; kind: string; name: string; uid: string; controller?: boolean }[];
    managedFields?: ManagedFieldsEntry[];
  };
}

/** The fields that one field manager has written. They have the names that they have in `apiVersion`. */
export interface ManagedFieldsEntry {
  manager?: string;
  apiVersion?: string;
  operation: string;
  subresource?: string;
  fieldsV1?: JsonObject;
}

/** A resource that can be watched. Discovery gives it its preferred `version`. */
export interface Resource {
  /** Such as "pods" or "deployments.apps". For a custom resource, this is the name of its CRD. */
  id: string;
  group: string;
  version: string;
  /** All versions in which it is served, the preferred one first. */
  versions: string[];
  plural: string;
  kind: string;
  namespaced: boolean;
}

interface DiscoveryGroup {
  metadata: { name?: string };
  versions: {
    version: string;
    resources?: { resource: string; responseKind: { kind: string }; scope: string; verbs: string[] }[];
  }[];
}

/** Returns the server's resources. */
export async function discover(): Promise<Resource[]> {
  const resources: Resource[] = [];
  for (const path of ["/api", "/apis"]) {
    const { items } = await request<{ items: DiscoveryGroup[] }>(path, { accept: DISCOVERY });
    resources.push(...items.flatMap(groupResources));
  }
  return resources;
}

function groupResources({ metadata: { name: group = "" }, versions }: DiscoveryGroup): Resource[] {
  const found = new Map<string, Resource>();
  // Discovery lists versions in order of preference.
  for (const { version, resources = [] } of versions) {
    for (const { resource: plural, responseKind, scope, verbs } of resources) {
      if (!verbs.includes("watch")) continue;
      const id = group ? `${plural}.${group}` : plural;
      const resource = found.get(plural) ?? {
        id,
        group,
        version,
        versions: [],
        plural,
        kind: responseKind.kind,
        namespaced: scope === "Namespaced",
      };
      found.set(plural, { ...resource, versions: [...resource.versions, version] });
    }
  }
  return [...found.values()];
}

/** Returns the URL path of a resource's objects in one namespace, or in all. */
export function collectionPath({ group, version, plural, namespaced }: Resource, namespace?: string): string {
  const scope = namespaced && namespace ? `/namespaces/${encodeURIComponent(namespace)}` : "";
  return `${group ? `/apis/${group}` : "/api"}/${version}${scope}/${plural}`;
}

/** Yields the pages of a list. */
export async function* listPages<Page>(
  path: string,
  params: Params,
  accept?: string,
  signal?: AbortSignal,
): AsyncGenerator<Page> {
  let token: string | undefined;
  do {
    const url = path + queryString({ ...params, limit: "500", continue: token });
    const page = await request<Page & { metadata: { continue?: string } }>(url, { accept, signal });
    yield page as Page;
    token = page.metadata.continue;
  } while (token);
}

/** Returns all objects of a collection. */
export async function list<T = KubeObject>(path: string, params: Params = {}, accept?: string): Promise<T[]> {
  const objects: T[] = [];
  for await (const page of listPages<{ items: T[] | null }>(path, params, accept)) objects.push(...(page.items ?? []));
  return objects;
}

/** Returns the objects of a collection with only their metadata. */
export function listMetadata(path: string): Promise<KubeObject[]> {
  return list(path, {}, METADATA_LIST);
}

/** Returns NAMESPACE/NAME, or only the name of a cluster-scoped object. */
export function objectId({ name, namespace }: { name: string; namespace?: string }): string {
  return namespace ? `${namespace}/${name}` : name;
}
