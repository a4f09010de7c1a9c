/** The objects that a section names. */

import { useState } from "preact/hooks";
import { useTrace, type TracedObject } from "../api/trace";
import { Search } from "../components/controls";
import { Pager } from "../components/Pager";
import { PanelLink } from "../components/Panel";
import { Await, EmptyState } from "../components/states";
import { formatNumber } from "../lib/format";
import { replaceParams, type Params } from "../lib/route";
import { StateBadge } from "./HistoryPanel";

/** URL parameter: `search`. */
export function ObjectsTab({ params: { section, search = "", object } }: { params: Params }) {
  const [page, setPage] = useState(0);
  const state = useTrace("objects", { section, search, page: String(page) });

  function find(search: string) {
    setPage(0);
    replaceParams({ search });
  }

  return (
    <>
      <div class="toolbar">
        <Search primary label="Find a kind or name" value={search} onChange={find} />
      </div>
      <Await state={state}>
        {({ items, total, page, pages, absence }) => (
          <>
            {items.length ? (
              <ObjectGrid key={page} objects={items} selected={object} />
            ) : (
              <EmptyState icon="search" title="The trace names no such object">
                {absence}
              </EmptyState>
            )}
            <Pager noun="object" {...{ total, page, pages }} onChange={setPage} />
          </>
        )}
      </Await>
    </>
  );
}

function ObjectGrid({ objects, selected }: { objects: TracedObject[]; selected?: string }) {
  return (
    <div class="table">
      <table>
        <thead>
          <tr>
            <th>Object</th>
            <th>Last known state</th>
            <th>Changes</th>
            <th>Requests</th>
          </tr>
        </thead>
        <tbody>
          {objects.map(({ id, title, state, changes, requests }) => (
            <tr key={id} aria-current={id === selected}>
              <td>
                <PanelLink params={{ object: id }}>{title}</PanelLink>
              </td>
              <td>
                <StateBadge state={state} />
              </td>
              <td>{formatNumber(changes)}</td>
              <td>{formatNumber(requests)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
