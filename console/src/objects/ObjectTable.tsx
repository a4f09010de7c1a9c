/** The objects of a resource, with the columns that `kubectl get` prints. */

import { useMemo } from "preact/hooks";
import { objectId } from "../api/kubernetes";
import type { Column, LiveTable, Row } from "../api/liveTable";
import { Checkbox, Search, TerminatingBadge } from "../components/controls";
import { Pager } from "../components/Pager";
import { PanelLink } from "../components/Panel";
import { EmptyState } from "../components/states";
import { ageInSeconds, formatAge, formatValue, matches } from "../lib/format";
import { useNow } from "../lib/hooks";
import { linkWith, replaceParams, type Params } from "../lib/route";

const PAGE_SIZE = 100;

const NAMESPACE = -1;
const COLLATOR = new Intl.Collator("en", { numeric: true });

/** The index of the cell to sort by, or NAMESPACE, and the direction. */
interface Order {
  index: number;
  descending: boolean;
}

interface Props {
  table: LiveTable;
  plural: string;
  showNamespace: boolean;
  params: Params;
}

/** URL parameters: `search`, `sort` (the index of an Order), `descending`, `wide`, `page`, and the selected `object`. */
export function ObjectTable({ table, plural, showNamespace, params }: Props) {
  const { search: query = "", sort, descending, wide, object: selected } = params;
  const order = sort ? { index: Number(sort), descending: Boolean(descending) } : undefined;
  const rows = useMemo(() => {
    const found = table.rows.filter((row) => !query || isMatch(row, query));
    return order ? sorted(found, order, table.columns[order.index]) : found;
  }, [table.rows, query, sort, descending]);

  function sortBy(index: number) {
    replaceParams({ sort: String(index), descending: order?.index === index && !descending ? "true" : "", page: "" });
  }

  const pages = Math.ceil(rows.length / PAGE_SIZE);
  const page = Math.max(0, Math.min(parseInt(params.page ?? "") || 0, pages - 1));
  const columns = [...table.columns.entries()].filter(([, { priority }]) => wide || !priority);
  return (
    <>
      <div class="toolbar">
        <Search
          primary
          label="Filter objects"
          value={query}
          onChange={(search) => replaceParams({ search, page: "" })}
          onLeave={() => document.querySelector<HTMLElement>(".table tbody a")?.focus()}
        />
        {table.columns.some(({ priority }) => priority) && (
          <Checkbox
            label="All columns"
            value={Boolean(wide)}
            onChange={(isWide) => replaceParams({ wide: isWide ? "true" : "" })}
          />
        )}
        <span class="grow" />
        <a class="button" href={linkWith({ changes: "all", object: "" })}>
          Recent changes
        </a>
      </div>
      {rows.length ? (
        <Grid
          key={page}
          rows={rows.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE)}
          columns={columns}
          showNamespace={showNamespace}
          selected={selected}
          order={order}
          onSort={sortBy}
        />
      ) : (
        <EmptyState icon="table" title={query ? `No matching ${plural}` : `No ${plural}`}>
          {query
            ? "The filter covers all columns, and whole labels as key=value or key!=value."
            : "Objects appear here as soon as they are created."}
        </EmptyState>
      )}
      <Pager
        noun="object"
        total={rows.length}
        page={page}
        pages={pages}
        onChange={(page) => replaceParams({ page: String(page) })}
      />
    </>
  );
}

/** Returns the URL parameters that change to another version, whose columns and labels of field managers may differ. */
export function versionParams(version: string): Params {
  return { version, sort: "", descending: "", manager: "" };
}

function sorted(rows: Row[], { index, descending }: Order, column?: Column): Row[] {
  function keyOf({ cells, object: { metadata } }: Row): number | string {
    if (!column) return metadata.namespace ?? "";
    if (isAge(column)) return -Date.parse(metadata.creationTimestamp);
    const cell = cells[index] ?? "";
    if (column.type === "date" && typeof cell === "string") return ageInSeconds(cell);
    return typeof cell === "number" ? cell : formatValue(cell);
  }

  const compare = (a: number | string, b: number | string) =>
    typeof a === "number" && typeof b === "number" ? a - b : COLLATOR.compare(String(a), String(b));
  return rows
    .map((row) => ({ row, key: keyOf(row) }))
    .sort((a, b) => (descending ? -1 : 1) * compare(a.key, b.key))
    .map(({ row }) => row);
}

/** Returns whether a row has every word of a query. `key=value` and `key!=value` ask for a label, or a pair in a cell. */
function isMatch({ cells, object: { metadata } }: Row, query: string): boolean {
  const labels = Object.entries(metadata.labels ?? {}).map((label) => label.join("="));
  const status = metadata.deletionTimestamp ? "Terminating" : "";
  const text = [objectId(metadata), status, ...cells.map((cell) => formatValue(cell ?? "")), ...labels].join(" ");
  const words = (string: string) => string.split(/[\s,]+/);
  return words(query).every((word) => {
    if (!word.includes("=")) return matches(text, word);
    return words(text).includes(word.replace(/[!=]=/, "=")) !== word.includes("!=");
  });
}

/** Returns whether a column shows the time since creation. A Table has its JSONPath only as a default description. */
function isAge({ name, type, description }: Column): boolean {
  if (type !== "date") return name === "Age" && /creat/i.test(description);
  const jsonPath = description.split("(in JSONPath format): ")[1];
  return jsonPath ? jsonPath === ".metadata.creationTimestamp" : name.toLowerCase() === "age";
}

/** Renders one page. `columns` pairs each column with the index of its cell. */
function Grid({
  rows,
  columns,
  showNamespace,
  selected,
  order,
  onSort,
}: {
  rows: Row[];
  columns: [number, Column][];
  showNamespace: boolean;
  selected?: string;
  order?: Order;
  onSort: (index: number) => void;
}) {
  const now = useNow();

  function renderRow({ cells, object: { metadata } }: Row) {
    // The server's Age cell would stand still until the object changes.
    const [first, ...others] = columns.map(([index, column]) =>
      isAge(column) ? formatAge(metadata.creationTimestamp, now) : formatValue(cells[index] ?? ""),
    );
    return (
      <tr key={metadata.uid} aria-current={objectId(metadata) === selected}>
        <td>
          <PanelLink params={{ object: objectId(metadata), changes: "" }}>{first}</PanelLink>{" "}
          <TerminatingBadge metadata={metadata} />
        </td>
        {showNamespace && <td>{metadata.namespace}</td>}
        {others.map((cell) => (
          <td>{cell}</td>
        ))}
      </tr>
    );
  }

  function renderHeader(index: number, name: string, description?: string) {
    const direction = order?.index !== index ? undefined : order.descending ? "descending" : "ascending";
    return (
      <th title={description} aria-sort={direction}>
        <button onClick={() => onSort(index)}>{name}</button>
      </th>
    );
  }

  const [first, ...others] = columns.map(([index, { name, description }]) => renderHeader(index, name, description));
  return (
    <div class="table">
      <table>
        <thead>
          <tr>
            {first}
            {showNamespace && renderHeader(NAMESPACE, "Namespace")}
            {others}
          </tr>
        </thead>
        <tbody>{rows.map(renderRow)}</tbody>
      </table>
    </div>
  );
}
