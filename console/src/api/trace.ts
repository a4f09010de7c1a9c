/** The parts of a trace file. The server summarizes, filters and pages them. */

import { useAsync, type Async } from "../lib/hooks";
import { queryString, type Params } from "../lib/route";
import type { Tone } from "../components/controls";
import type { KubeEvent } from "../objects/EventList";
import type { Change } from "./changes";
import { request, type Page } from "./http";

/** What a session has to know about the trace. All times are in Unix seconds. */
export interface TraceSession {
  file: string;
  sections: Section[];
}

/** The trace of one server, or of one test. */
export interface Section {
  title: string;
  start: number;
  end: number;
  kubeVersion: string;
  /** The number of facts in its summary. */
  failed: boolean;
  facts: number;
}

export interface Fact {
  text: string;
  details: string[];
  /** The first object that the fact is about. */
  object: { id: string; title: string } | null;
  /** The filters of the timeline that select its requests or notes. */
  filters: Params | null;
}

/** A request, a note, or a change without a request. */
export interface TimelineRow {
  time: number;
  repeats: number;
  type: "request" | "change" | "note";
  code: number | null;
  action: string;
  target: string;
  /** The ID of the target, if that is an object. */
  object: string | null;
  client: string;
  remarks: { label: string; text: string; tone: Tone }[];
}

export interface TracedObject {
  id: string;
  title: string;
  state: "Exists" | "Terminating" | "Deleted" | "Not found" | "Unknown";
  changes: number;
  requests: number;
}

interface Parts {
  summary: { topics: { heading: string; facts: Fact[] }[]; omissions: string[] };
  timeline: Page<TimelineRow> & { clients: string[]; statuses: string[] };
  /** `absence` says what follows for an object that is not in the list. */
  objects: Page<TracedObject> & { absence: string };
  object: TracedObject & {
    statements: { text: string; time: number | null }[];
    events: { time: number; event: KubeEvent }[];
  };
  changes: Page<Change>;
}

/** Reads a part of the trace, and reads it again when the parameters change. */
export function useTrace<Name extends keyof Parts>(part: Name, params: Params): Async<Parts[Name]> {
  const path = `/console/trace/${part}${queryString(params)}`;
  return useAsync(() => request<Parts[Name]>(path), [path]);
}
