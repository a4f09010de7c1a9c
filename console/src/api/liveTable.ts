/** A server-side Table that a watch keeps current. */

import { useEffect, useMemo, useState } from "preact/hooks";
import { useWindowEvent } from "../lib/hooks";
import { toJson } from "../lib/json";
import { queryString } from "../lib/route";
import { ApiError, hasCode, jsonLines, send } from "./http";
import { listPages, type KubeObject } from "./kubernetes";

const TABLE = "application/json;g=meta.k8s.io;v=v1;as=Table";
const MAX_CHANGES = 500;
const MAX_TABLES = 8;
const RECONNECT_MS = 1000;
const RENDER_MS = 100;

/** A printer column. kubectl shows those with a priority above 0 only with `-o wide`. */
export interface Column {
  name: string;
  type: string;
  description: string;
  priority: number;
}

export interface Row {
  cells: unknown[];
  object: KubeObject;
}

/** An observed write. A create has no `before`, and a delete has no `after`. */
export interface Change {
  id: number;
  observedAt: Date;
  metadata: KubeObject["metadata"];
  before?: KubeObject;
  after?: KubeObject;
}

interface Table {
  metadata: { resourceVersion: string };
  columnDefinitions: Column[] | null;
  rows: Row[] | null;
}

type WatchEvent =
  | { type: "ADDED" | "MODIFIED" | "DELETED"; object: Table }
  | { type: "ERROR"; object: { code: number; message: string } };

/** How much of its object each row includes. */
type Include = "Object" | "Metadata";

/** The rows that `kubectl get` prints for the collection at `path`, and the writes observed since they were listed. */
export class LiveTable {
  columns: Column[] = [];
  /** The most recent changes, newest first. */
  changes: Change[] = [];
  loaded = false;
  /** Why the table is not current, if it is not. */
  error?: Error;
  private byUid = new Map<string, Row>();
  private sorted?: Row[];
  /** Where the next watch starts. Empty if a list is needed first. */
  private resourceVersion = "";

  constructor(
    private path: string,
    private includeObject: Include,
  ) {}

  /** The rows, ordered by namespace and name. */
  get rows(): Row[] {
    const key = ({ object: { metadata } }: Row) => `${metadata.namespace} ${metadata.name}`;
    return (this.sorted ??= [...this.byUid.values()].sort((a, b) => (key(a) < key(b) ? -1 : 1)));
  }

  /** Lists and watches until aborted, calling `notify` after each update. A later call resumes where this one ended. */
  async follow(signal: AbortSignal, notify: () => void) {
    while (!signal.aborted) {
      const attempt = new AbortController();
      try {
        if (!this.resourceVersion) await this.list(signal);
        await this.watch(AbortSignal.any([signal, attempt.signal]), notify);
      } catch (error) {
        if (signal.aborted) return;
        // The server rejected the resourceVersion, or the resource is gone or forbidden: start over.
        if (error instanceof ApiError && error.code) this.resourceVersion = "";
        if (!hasCode(error, 410)) this.error = error as Error;
        notify();
      } finally {
        attempt.abort();
      }
      await new Promise((resolve) => setTimeout(resolve, RECONNECT_MS));
    }
  }

  private async list(signal: AbortSignal) {
    const pages: Table[] = [];
    for await (const page of listPages<Table>(this.path, { includeObject: this.includeObject }, TABLE, signal))
      pages.push(page);
    const listed = new Map(pages.flatMap((page) => page.rows ?? []).map((row) => [row.object.metadata.uid, row]));
    for (const uid of new Set([...this.byUid.keys(), ...listed.keys()])) this.update(uid, listed.get(uid));
    this.columns = pages[0]!.columnDefinitions ?? [];
    this.resourceVersion = pages[0]!.metadata.resourceVersion;
    this.loaded = true;
  }

  private async watch(signal: AbortSignal, notify: () => void) {
    const { resourceVersion, includeObject } = this;
    const query = queryString({ watch: "true", resourceVersion, includeObject });
    const response = await send(this.path + query, { accept: TABLE, signal });
    this.error = undefined;
    notify();
    for await (const { type, object } of jsonLines<WatchEvent>(response)) {
      if (type === "ERROR") throw new ApiError(object.code, object.message);
      if (object.columnDefinitions?.length && toJson(object.columnDefinitions) !== toJson(this.columns)) break;
      for (const row of object.rows ?? []) {
        this.update(row.object.metadata.uid, type === "DELETED" ? undefined : row);
        this.resourceVersion = row.object.metadata.resourceVersion;
      }
      notify();
    }
    // The server ends a watch when its CRD changes, after which the columns and all cells may be different.
    this.resourceVersion = "";
  }

  /** Stores or removes a row, and records the change. */
  private update(uid: string, row: Row | undefined) {
    const [before, after] = [this.byUid.get(uid)?.object, row?.object];
    if (row) this.byUid.set(uid, row);
    else this.byUid.delete(uid);
    this.sorted = undefined;
    if (this.loaded && before?.metadata.resourceVersion !== after?.metadata.resourceVersion) {
      const id = (this.changes[0]?.id ?? 0) + 1;
      const change = { id, observedAt: new Date(), metadata: (after ?? before)!.metadata, before, after };
      this.changes = [change, ...this.changes.slice(0, MAX_CHANGES - 1)];
    }
  }
}

/** Recently shown tables, oldest first, so that their changes survive a visit to another page. */
const recentTables = new Map<string, LiveTable>();

/** Returns the remembered table of a collection, or a new one that displaces the least recently shown. */
function tableFor(path: string, include: Include): LiveTable {
  const key = `${include} ${path}`;
  const table = recentTables.get(key) ?? new LiveTable(path, include);
  recentTables.delete(key);
  recentTables.set(key, table);
  if (recentTables.size > MAX_TABLES) recentTables.delete(recentTables.keys().next().value!);
  return table;
}

/**
 * Returns the table of a collection, and renders again when it changes.
 *
 * All tabs of a browser share six connections to a server. So a view uses this hook at most once, and a hidden tab
 * closes its watch and catches up later.
 */
export function useLiveTable(path: string, include: Include): LiveTable {
  const table = useMemo(() => tableFor(path, include), [path, include]);
  const [hidden, setHidden] = useState(document.hidden);
  const [, setRenders] = useState(0);
  useWindowEvent("visibilitychange", () => setHidden(document.hidden));

  useEffect(() => {
    if (hidden) return;
    const controller = new AbortController();
    let timer: number | undefined;
    function render() {
      timer = undefined;
      setRenders((count) => count + 1);
    }
    void table.follow(controller.signal, () => (timer ??= setTimeout(render, RENDER_MS)));
    return () => controller.abort();
  }, [table, hidden]);

  return table;
}
