/** A server-side Table that a watch keeps current. */

import { useEffect, useMemo, useState } from "preact/hooks";
import { useWindowEvent } from "../lib/hooks";
import { toJson } from "../lib/json";
import { queryString, type Params } from "../lib/route";
import { ApiError, hasCode, jsonLines, request, send } from "./http";
import { listPages, type KubeObject } from "./kubernetes";

const TABLE = "application/json;g=meta.k8s.io;v=v1;as=Table";
const RECONNECT_MS = 1000;
const STALL_CHECK_MS = 2000;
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

/** The rows that `kubectl get` prints for the collection at `path`. */
export class LiveTable {
  columns: Column[] = [];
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
        const either = AbortSignal.any([signal, attempt.signal]);
        await Promise.race([this.watch(either, notify), this.detectStall(either)]);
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
    this.byUid = new Map(pages.flatMap((page) => page.rows ?? []).map((row) => [row.object.metadata.uid, row]));
    this.sorted = undefined;
    this.columns = pages[0]!.columnDefinitions ?? [];
    this.resourceVersion = pages[0]!.metadata.resourceVersion;
    this.loaded = true;
  }

  /** Throws once the server's watch cache falls behind. A watch only goes silent when an object cannot be converted. */
  private async detectStall(signal: AbortSignal) {
    const read = (query: Params) =>
      request<Table>(this.path + queryString({ limit: "1", includeObject: "None", ...query }), {
        accept: TABLE,
        signal,
      });
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, STALL_CHECK_MS));
      const { resourceVersion } = (await read({})).metadata;
      await read({ resourceVersion, resourceVersionMatch: "NotOlderThan" });
    }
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
        if (type === "DELETED") this.byUid.delete(row.object.metadata.uid);
        else this.byUid.set(row.object.metadata.uid, row);
        this.sorted = undefined;
        this.resourceVersion = row.object.metadata.resourceVersion;
      }
      notify();
    }
    // The server ends a watch when its CRD changes, after which the columns and all cells may be different.
    this.resourceVersion = "";
  }
}

/**
 * Returns the table of a collection, and renders again when it changes.
 *
 * All tabs of a browser share six connections to a server. So a view uses this hook at most once, and a hidden tab
 * closes its watch and catches up later.
 */
export function useLiveTable(path: string, include: Include): LiveTable {
  const table = useMemo(() => new LiveTable(path, include), [path, include]);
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
