/** The searchable schema tree, beside the details of the selected field. */

import { useLayoutEffect, useMemo, useState } from "preact/hooks";
import type { RuleCost } from "../api/tools";
import { Search } from "../components/controls";
import { EmptyState } from "../components/states";
import { counted, formatNumber } from "../lib/format";
import { replaceParams, type Params } from "../lib/route";
import { FieldDetails } from "./FieldDetails";
import { bestMatch, searchFields, type Field } from "./fields";
import { SchemaTree } from "./SchemaTree";

/** Schemas with up to this many fields start fully expanded. */
const SMALL_SCHEMA = 40;

const pathsOf = (fields: Field[]) => fields.map(({ path }) => path);

/** Shows the `fields` of one CRD version, with the URL parameters `field` and `search`. */
export function SchemaTab({ fields, params, costs }: { fields: Field[]; params: Params; costs: RuleCost[] }) {
  const { field: path, search: query = "" } = params;
  const selected = fields.find((field) => field.path === path) ?? fields[0]!;
  const [expanded, setExpanded] = useState(new Set<string>());
  const found = useMemo(() => (query ? searchFields(fields, query) : fields), [fields, query]);

  useLayoutEffect(() => {
    setExpanded(new Set(query || fields.length <= SMALL_SCHEMA ? pathsOf(fields) : ["", ".spec"]));
  }, [query]);
  useLayoutEffect(() => setExpanded((paths) => new Set([...paths, ...pathsOf(selected.ancestors)])), [selected, query]);

  const rows = useMemo(() => {
    const relevant = new Set(found.flatMap((field) => [...field.ancestors, field]));
    return fields.filter((field) => relevant.has(field) && field.ancestors.every(({ path }) => expanded.has(path)));
  }, [found, expanded]);

  function goToResults() {
    if (query && found.length) replaceParams({ field: bestMatch(found, query).path });
    document.querySelector<HTMLElement>("[role=tree]")?.focus();
  }

  function toggle({ path }: Field) {
    const paths = new Set(expanded);
    if (!paths.delete(path)) paths.add(path);
    setExpanded(paths);
  }

  return (
    <div class="split">
      <div class="pane">
        <div class="toolbar">
          <Search
            primary
            label="Search fields"
            value={query}
            onChange={(search) => replaceParams({ search })}
            onLeave={goToResults}
          />
          <span class="muted grow" role="status">
            {query && `${formatNumber(found.length)} of `}
            {counted(fields.length, "field")}
          </span>
          <button class="button quiet" onClick={() => setExpanded(new Set(pathsOf(fields)))}>
            Expand all
          </button>
          <button class="button quiet" onClick={() => setExpanded(new Set([""]))}>
            Collapse all
          </button>
        </div>
        {rows.length ? (
          <SchemaTree
            key={query}
            rows={rows}
            expanded={expanded}
            highlighted={new Set(query ? found : [])}
            selected={selected}
            onSelect={({ path }) => replaceParams({ field: path })}
            onToggle={toggle}
          />
        ) : (
          <EmptyState icon="search" title="No matching fields">
            The search covers names, paths, descriptions, enum values, rules and their messages.
          </EmptyState>
        )}
      </div>
      <FieldDetails key={selected.path} field={selected} costs={costs} />
    </div>
  );
}
