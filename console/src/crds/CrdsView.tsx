/** The CRDs view: a list of the server's CRDs, and the selected one. */

import { CRDS_PATH, getCrd } from "../api/crds";
import { discover } from "../api/kubernetes";
import { useLiveTable } from "../api/liveTable";
import type { Session } from "../api/session";
import { Sidebar } from "../components/Sidebar";
import { Await, EmptyState, ErrorBanner, ErrorState, Loading } from "../components/states";
import { useAsync } from "../lib/hooks";
import { linkTo, useDefaultParam, type Params } from "../lib/route";
import { CrdPage } from "./CrdPage";

/** Shows the CRD in the URL parameter `name`. The others are `kinds`, `version`, `tab`, `search`, `field` and `from`. */
export function CrdsView({ session, params }: { session: Session; params: Params }) {
  const table = useLiveTable(CRDS_PATH, "Metadata");
  // Discovery supplies the kinds, which saves downloading every schema.
  const resources = useAsync(discover, [table.rows]);
  if (!table.loaded) return table.error ? <ErrorState error={table.error} /> : <Loading />;
  if (!table.rows.length) return <NoCrds hasProblems={Boolean(session.fileProblems?.length)} />;

  const kinds = new Map(resources.value?.map(({ id, kind }) => [id, kind]));
  const crds = table.rows
    .map(({ object: { metadata } }) => {
      const [plural, ...group] = metadata.name.split(".");
      return { id: metadata.name, group: group.join("."), kind: kinds.get(metadata.name) ?? plural!, metadata };
    })
    .sort((a, b) => a.group.localeCompare(b.group));
  const name = params.name ?? crds[0]!.id;
  const resourceVersion = crds.find(({ id }) => id === name)?.metadata.resourceVersion;
  return (
    <>
      <Sidebar
        noun="CRDs"
        items={crds}
        selected={name}
        query={params.kinds}
        link={(name) => linkTo("crds", { name, tab: params.tab, kinds: params.kinds })}
      />
      <div class="pane">
        <ErrorBanner error={table.error}>Not up to date; reconnecting.</ErrorBanner>
        <CrdLoader
          key={name}
          name={name}
          resourceVersion={resourceVersion}
          kubeVersion={session.kubeVersion}
          params={params}
        />
      </div>
    </>
  );
}

/** Fetches a CRD, and fetches it again when its resourceVersion changes. */
function CrdLoader(props: { name: string; resourceVersion?: string; kubeVersion: string; params: Params }) {
  const state = useAsync(() => getCrd(props.name), [props.resourceVersion]);
  useDefaultParam("name", props.name);
  return (
    <Await state={state}>{(crd) => <CrdPage crd={crd} kubeVersion={props.kubeVersion} params={props.params} />}</Await>
  );
}

function NoCrds({ hasProblems }: { hasProblems: boolean }) {
  return hasProblems ? (
    <EmptyState icon="warning" title="No CRD was applied">
      <p>Your files have problems. You can fix an invalid CRD in the playground.</p>
      <a class="button primary" href={linkTo("files")}>
        Show the problems
      </a>
    </EmptyState>
  ) : (
    <EmptyState icon="tree" title="No CRDs yet">
      <p>
        Run <code>kubectl apply -f your-crd.yaml</code> with the kubeconfig that crdkit printed, and the CRD appears
        here.
      </p>
      <a class="button primary" href={linkTo("playground")}>
        Write one in the playground
      </a>
    </EmptyState>
  );
}
