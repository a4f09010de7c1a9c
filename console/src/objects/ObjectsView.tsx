/** The Objects view: a list of resources, the live table of one, and the details of an object. */

import { useLayoutEffect } from "preact/hooks";
import { CRDS_PATH, getCrd, type Crd } from "../api/crds";
import { hasCode } from "../api/http";
import { collectionPath, discover, listMetadata, type KubeObject, type Resource } from "../api/kubernetes";
import { useLiveTable } from "../api/liveTable";
import { Badge, Select } from "../components/controls";
import { Sidebar } from "../components/Sidebar";
import { Await, Banner, EmptyState, ErrorBanner, ErrorState, Loading } from "../components/states";
import { VersionSelect } from "../components/VersionSelect";
import { useAsync, usePolled } from "../lib/hooks";
import { linkTo, linkWith, navigate, useDefaultParam, type Params } from "../lib/route";
import { ObjectPanel, RecentChangesPanel } from "./panels";
import { ObjectTable, versionParams } from "./ObjectTable";

const CATALOG_REFRESH_SECONDS = 5;

type Metadata = KubeObject["metadata"];

interface Catalog {
  /** Custom resources come first. */
  resources: Resource[];
  /** The metadata of the CRDs. Empty if the user may not list them. */
  crds: Metadata[];
  /** Empty if the user may not list namespaces. */
  namespaces: string[];
}

async function loadCatalog(): Promise<Catalog> {
  const [resources, crds, namespaces] = await Promise.all([
    discover(),
    visibleMetadata(CRDS_PATH),
    visibleMetadata("/api/v1/namespaces"),
  ]);
  const { custom = [], builtIn = [] } = Object.groupBy(resources, ({ id }) =>
    crds.some(({ name }) => name === id) ? "custom" : "builtIn",
  );
  return { resources: [...custom, ...builtIn], crds, namespaces: namespaces.map(({ name }) => name) };
}

/** Returns the metadata of the objects in a collection, or none if the user may not list it. */
async function visibleMetadata(path: string): Promise<Metadata[]> {
  try {
    return (await listMetadata(path)).map(({ metadata }) => metadata);
  } catch (error) {
    if (hasCode(error, 403)) return [];
    throw error;
  }
}

interface Props {
  params: Params;
  /** Receives the name of the CRD whenever a table of custom resources is shown. */
  onShowCrd: (name: string) => void;
}

/** URL parameters: `kinds`, `resource`, `version`, `namespace`, and `changes` or `object` (NAMESPACE/NAME) with `tab`. */
export function ObjectsView({ params, onShowCrd }: Props) {
  const state = usePolled(loadCatalog, CATALOG_REFRESH_SECONDS);
  const selected = params.resource ?? state.value?.resources[0]?.id;
  const resource = state.value?.resources.find(({ id }) => id === selected);
  const crd = state.value?.crds.find(({ name }) => name === selected)?.name;
  useDefaultParam("resource", selected);
  useLayoutEffect(() => {
    if (crd) onShowCrd(crd);
  }, [crd]);
  return (
    <Await state={state}>
      {(catalog) => (
        <>
          <Sidebar
            noun="resources"
            items={catalog.resources}
            selected={selected}
            query={params.kinds}
            link={(resource) => linkTo("objects", { resource, namespace: params.namespace, kinds: params.kinds })}
          />
          {resource ? (
            <ResourcePage
              key={resource.id}
              resource={inVersion(resource, params.version)}
              catalog={catalog}
              params={params}
            />
          ) : (
            <EmptyState icon="search" title="Unknown resource">
              The server does not serve <code>{selected}</code>.
            </EmptyState>
          )}
        </>
      )}
    </Await>
  );
}

function inVersion(resource: Resource, version = ""): Resource {
  return resource.versions.includes(version) ? { ...resource, version } : resource;
}

/** Returns the CRD of a resource with several versions, since discovery does not say which are stored or deprecated. */
function useCrd(resource: Resource, catalog: Catalog): Crd | undefined {
  const crd = catalog.crds.find(({ name }) => name === resource.id && resource.versions.length > 1);
  return useAsync(async () => crd && getCrd(crd.name), [crd?.resourceVersion]).value;
}

/** Watches one resource, and shows its table beside the panel that the URL names. */
function ResourcePage({ resource, catalog, params }: { resource: Resource; catalog: Catalog; params: Params }) {
  const table = useLiveTable(collectionPath(resource, params.namespace), "Object");
  const crd = useCrd(resource, catalog);
  const allNamespaces = resource.namespaced && !params.namespace;
  const forbiddenHint = allNamespaces ? "If you have access to one namespace, choose it above." : undefined;
  return (
    <div class="split">
      <div class="pane">
        <div class="heading">
          <div>
            <div class="row">
              <h1>{resource.kind}</h1>
              {table.loaded && !table.error && <Badge tone="success">Live</Badge>}
            </div>
            <code class="muted">
              {resource.group && `${resource.group}/`}
              {resource.version}
            </code>
          </div>
          {resource.versions.length > 1 && (
            <VersionSelect
              label="Version"
              value={resource.version}
              options={resource.versions}
              versions={crd?.spec.versions ?? []}
              onChange={(version) => navigate(versionParams(version))}
            />
          )}
          {resource.namespaced && <NamespacePicker namespaces={catalog.namespaces} value={params.namespace ?? ""} />}
        </div>
        {params.version && params.version !== resource.version && (
          <Banner>
            The server does not serve {params.version}, so this is {resource.version}.
          </Banner>
        )}
        {(hasCode(table.error, 500) || hasCode(table.error, 429)) && <StorageHint resource={resource} crd={crd} />}
        {table.loaded && <ErrorBanner error={table.error}>Not up to date; reconnecting.</ErrorBanner>}
        {table.loaded && (
          <ObjectTable table={table} plural={resource.plural} showNamespace={allNamespaces} params={params} />
        )}
        {!table.loaded &&
          (table.error ? <ErrorState error={table.error} forbiddenHint={forbiddenHint} /> : <Loading />)}
      </div>
      {table.loaded && params.object && (
        <ObjectPanel
          key={params.object}
          id={params.object}
          table={table}
          resource={resource}
          resources={catalog.resources}
          params={params}
        />
      )}
      {table.loaded && params.changes && (
        <RecentChangesPanel table={table} resource={resource} namespace={params.namespace} />
      )}
    </div>
  );
}

/** Points to the versions in which objects are stored, for a table that has failed as it does when a webhook is down. */
function StorageHint({ resource, crd }: { resource: Resource; crd?: Crd }) {
  const stored = crd?.status.storedVersions?.filter(
    (name) => name !== resource.version && resource.versions.includes(name),
  );
  if (!stored?.length) return null;
  return (
    <Banner>
      An object needs no conversion in the version in which it is stored.
      {stored.map((name) => (
        <>
          {" "}
          <a href={linkWith(versionParams(name))}>Read the objects in {name}.</a>
        </>
      ))}
    </Banner>
  );
}

/** Offers a list of namespaces, or a text box to a user who may not list them. */
function NamespacePicker({ namespaces, value }: { namespaces: string[]; value: string }) {
  const choose = (namespace: string) => navigate({ namespace, object: "", page: "" });
  if (namespaces.length) {
    return <Select label="Namespace" placeholder="All" value={value} options={namespaces} onChange={choose} />;
  }
  return (
    <label class="labeled">
      Namespace
      <input
        key={value}
        type="text"
        placeholder="All"
        defaultValue={value}
        onChange={(event) => choose(event.currentTarget.value.trim())}
      />
    </label>
  );
}
