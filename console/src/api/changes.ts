/** The changes of objects, as the trace of the server has recorded them. */

import { useMemo, useState } from "preact/hooks";
import { useAsync, useNow, type Async } from "../lib/hooks";
import { queryString } from "../lib/route";
import { request, type Page } from "./http";
import type { KubeObject, Resource } from "./kubernetes";
import type { LiveTable } from "./liveTable";

/** A write or a deletion. A create has no `before`, and a delete has no `after`. */
export interface Change {
  revision: number;
  /** In Unix seconds. */
  time: number;
  /** The number of earlier changes that the trace has only counted. */
  repeats: number;
  /** The field manager and the user. */
  client: string;
  /** The verb and the subresource. */
  action: string;
  /** Why a controller made the change. */
  reason: string;
  /** In a trace file, the clients whose watches have received the change. */
  receivers?: string;
  before: KubeObject | null;
  after: KubeObject | null;
}

/** A page of changes, newest first, and a function that turns to another. */
export interface Changes extends Async<Page<Change>> {
  setPage: (page: number) => void;
}

/** Returns the changes of the objects in a table, or of one of them, and reads them again when the table changes. */
export function useLiveChanges(table: LiveTable, resource: Resource, namespace?: string, name?: string): Changes {
  const [page, setPage] = useState(0);
  // An object can change faster than its changes can be read, so the table is looked at once a second.
  const rows = useMemo(() => table.rows, [useNow()]);
  const { group, version, plural } = resource;
  const query = queryString({ group, version, resource: plural, namespace, name, page: String(page) });
  return { ...useAsync(() => request<Page<Change>>(`/console/changes${query}`), [query, rows]), setPage };
}
