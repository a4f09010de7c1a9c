/** One version of a CRD: its heading and its tabs. */

import { useMemo } from "preact/hooks";
import { toManifest, type Crd, type CrdVersion } from "../api/crds";
import { analyze } from "../api/tools";
import { Badge, TerminatingBadge } from "../components/controls";
import { Icon } from "../components/Icon";
import { Await, Banner } from "../components/states";
import { Tabs } from "../components/Tabs";
import { VersionSelect } from "../components/VersionSelect";
import { useAsync } from "../lib/hooks";
import { toJson } from "../lib/json";
import { linkTo, linkWith, navigate, type Params } from "../lib/route";
import { showVersion } from "../playground/draft";
import { CostsTab, LintTab } from "./analysisTabs";
import { CompareTab } from "./CompareTab";
import { listFields } from "./fields";
import { SchemaTab } from "./SchemaTab";

export function CrdPage({ crd, kubeVersion, params }: { crd: Crd; kubeVersion: string; params: Params }) {
  const { versions } = crd.spec;
  const version = versions.find(({ name }) => name === params.version) ?? versions.find(({ storage }) => storage)!;
  const fields = useMemo(() => new Map(versions.map(({ name }, index) => [name, listFields(crd, index)])), [crd]);
  const input = useMemo(() => ({ crd: toJson(toManifest(crd)), kubeVersion }), [crd]);
  const analysis = useAsync(() => analyze(input), [input.crd]);
  const costs = analysis.value?.costs.find((costs) => costs.version === version.name);
  const warnings = analysis.value?.findings.filter(({ severity }) => severity !== "note").length;

  function fieldLink(crdPath: string): string | undefined {
    for (const [version, candidates] of fields) {
      const field = candidates.findLast((field) => crdPath.startsWith(field.crdPath));
      if (field) return linkWith({ tab: "", search: "", version, field: field.path });
    }
  }

  const schemaTab = <SchemaTab fields={fields.get(version.name)!} params={params} costs={costs?.rules ?? []} />;
  const costsTab = <Await state={analysis}>{() => <CostsTab costs={costs} fieldLink={fieldLink} />}</Await>;
  const lintTab = (
    <Await state={analysis}>{({ findings }) => <LintTab findings={findings} fieldLink={fieldLink} />}</Await>
  );
  const compareTab = <CompareTab input={input} versions={versions} current={version.name} params={params} />;
  return (
    <>
      <Heading crd={crd} version={version} />
      <Tabs
        selected={params.tab}
        tabs={[
          { id: "schema", label: "Schema", content: schemaTab },
          { id: "costs", label: "Rule costs", count: costs?.rules.length, content: costsTab },
          { id: "lint", label: "Lint", count: warnings, tone: "warning", content: lintTab },
          { id: "compare", label: "Compare versions", content: compareTab },
        ]}
      />
    </>
  );
}

function Heading({ crd: { metadata, spec, status }, version }: { crd: Crd; version: CrdVersion }) {
  const failed = status.conditions?.find(
    ({ type, status }) => ["NamesAccepted", "Established"].includes(type) && status === "False",
  );
  const served = version.served ? version.name : "";
  return (
    <>
      {failed && (
        <Banner>
          {failed.type} is false: {failed.message}
        </Banner>
      )}
      <div class="heading">
        <div>
          <div class="row">
            <h1>{spec.names.kind}</h1>
            <Badge>{spec.scope}</Badge>
            <TerminatingBadge metadata={metadata} />
            {Object.keys(version.subresources ?? {}).map((name) => (
              <Badge>/{name}</Badge>
            ))}
            {version.storage && <Badge tone="note">storage version</Badge>}
            {version.deprecated && <Badge tone="warning">deprecated</Badge>}
            {!version.served && <Badge tone="warning">not served</Badge>}
          </div>
          <code class="muted">{metadata.name}</code>
        </div>
        <VersionSelect
          label="Version"
          value={version.name}
          options={spec.versions.map(({ name }) => name)}
          versions={spec.versions}
          onChange={(version) => navigate({ version, from: "", to: "" })}
        />
        <a class="button" href={linkTo("objects", { resource: metadata.name, version: served })}>
          <Icon name="table" />
          View objects
        </a>
        <a
          class="button primary"
          href={linkTo("playground", { name: metadata.name, version: served })}
          onClick={() => served && showVersion(metadata.name, served)}
        >
          <Icon name="play" />
          Try in playground
        </a>
      </div>
    </>
  );
}
