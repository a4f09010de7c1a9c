/** An object as YAML, with each line in the color of its field manager. */

import { useMemo, useState } from "preact/hooks";
import type { KubeObject } from "../api/kubernetes";
import type { LineMark } from "../editor/annotations";
import { YamlEditor } from "../editor/YamlEditor";
import { linkWith, replaceParams } from "../lib/route";
import { linePaths } from "../lib/yaml";
import { displayYaml, storedPath } from "./display";
import { absentFields, managerLabel, managersAt, otherVersion } from "./managedFields";
import { versionParams } from "./ObjectTable";

/** The number of manager-N classes in styles/theme.css. */
const COLORS = 6;

interface Props {
  object: KubeObject;
  /** The versions in which the object can be read. */
  served: string[];
  reveal: boolean;
  only?: string;
}

/** Shows the YAML below a legend of field managers, or marks `only` one. `reveal` shows the values of a Secret. */
export function ManagedYaml({ object, served, reveal, only }: Props) {
  const entries = Map.groupBy(object.metadata.managedFields ?? [], (entry) => managerLabel(object, entry));
  // The server reorders managedFields on writes, so colors follow the order in which managers were first seen.
  const [seen] = useState(new Set<string>());
  for (const manager of entries.keys()) seen.add(manager);
  const colorOf = (manager: string) => `manager-${[...seen].indexOf(manager) % COLORS}`;

  const content = useMemo(() => {
    const value = displayYaml(object, reveal);
    const isShown = (manager: string) => !only || !entries.has(only) || manager === only;
    const managersByLine = linePaths(value).map((path) => managersAt(object, storedPath(object, path)).filter(isShown));
    return { value, marks: toMarks(managersByLine, colorOf) };
  }, [object, reveal, only]);

  return (
    <>
      <div class="toolbar legend">
        <span class="muted">{entries.size ? "Field managers" : "This object has no managedFields."}</span>
        {[...entries].map(([manager, writes]) => (
          <button
            key={manager}
            class={`badge ${colorOf(manager)}`}
            title={writes
              .map(({ operation, subresource }) => (subresource ? `${operation} /${subresource}` : operation))
              .join(", ")}
            aria-pressed={manager === only}
            onClick={() => replaceParams({ manager: manager === only ? "" : manager })}
          >
            {manager}
          </button>
        ))}
      </div>
      <OtherVersions object={object} served={served} />
      <YamlEditor label="Object YAML" {...content} />
    </>
  );
}

/** Names the fields that managers own in other versions, and that no line of this version shows. */
function OtherVersions({ object, served }: Pick<Props, "object" | "served">) {
  const notes = (object.metadata.managedFields ?? []).flatMap((entry) => {
    const version = otherVersion(object, entry);
    const fields = version ? absentFields(entry.fieldsV1 ?? {}, object) : [];
    return version && fields.length ? { manager: entry.manager, version, fields } : [];
  });
  if (!notes.length) return null;
  return (
    <div class="toolbar other-versions" role="note" tabIndex={0}>
      {notes.map(({ manager, version, fields }) => (
        <p>
          <strong>{manager}</strong> manages <code>{fields.join(", ")}</code> in{" "}
          {served.includes(version) ? (
            <a href={linkWith(versionParams(version))}>{version}</a>
          ) : (
            `${version}, which is not served`
          )}
          .
        </p>
      ))}
      <p class="muted">If this version has other names for these fields, their lines show no manager.</p>
    </div>
  );
}

/** Colors each managed line, and names the managers wherever they differ from those of the line above. */
function toMarks(managersByLine: string[][], colorOf: (manager: string) => string): LineMark[] {
  const labels = managersByLine.map((managers) => managers.join(" + "));
  return managersByLine.map(([first], index) => {
    const label = labels[index] === labels[index - 1] ? undefined : labels[index];
    return { line: index + 1, className: first === undefined ? "unmanaged" : colorOf(first), label };
  });
}
