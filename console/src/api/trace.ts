/** The parts of a trace file. The server summarizes, filters and pages them. */

import { useAsync, type Async } from "../lib/hooks";
import { queryString, type Params } from "../lib/route";
import type { Tone } from "../components/controls";
import type { KubeEvent } from "../objects/EventList";
import type { Change } from "./changes";
import { request, type Page } from "./http";
import type { KubeObject } from "./kubernetes";

/** What a session has to know about the trace. All times are in Unix seconds. */
export interface TraceSession {
  file: string;
  sections: Section[];
  /** The index of the section on which the page opens. */
  initial: number;
  /** A warning if the trace is cut off. */
  notice: string;
}

/** The trace of one server, or of one test. */
export interface Section {
  title: string;
  start: number;
  end: number;
  /** The seconds by which the times in the summary's texts are ahead of UTC. */
  utcOffset: number;
  kubeVersion: string;
  failed: boolean;
  isComplete: boolean;
  hasLogs: boolean;
}

export interface Summary {
  /** The statement and the error with which the test has failed, if the trace has them. */
  failure: string;
  /** The object that the test waited for or asserted on. */
  awaited: Fact["object"];
  topics: { heading: string; facts: Fact[] }[];
  omissions: string[];
}

export interface Fact {
  text: string;
  details: string[];
  /** The first object that the fact is about. */
  object: { id: string; title: string } | null;
  /** The filters of the timeline that select its rows, and the time of the first. */
  filters: Params;
}

/** A request, a note, a wait, some lines of a log, or a change without a request. */
export interface TimelineRow {
  time: number;
  repeats: number;
  /** When the last of the repeated requests ended. */
  until: number | null;
  type: "request" | "change" | "note" | "wait" | "log" | "error";
  code: number | null;
  action: string;
  target: string;
  /** The ID of the target, if that is an object. */
  object: string | null;
  client: string;
  /** The lines of a log. */
  output: string;
  remarks: { label: string; text: string; tone: Tone }[];
}

export interface Timeline extends Page<TimelineRow> {
  /** The index on this page of the row at the requested time. It is out of range if that row is on another page. */
  current: number | null;
  clients: string[];
  statuses: string[];
  /** How many of the selected rows are in each of some equal intervals of the section. */
  activity: { rows: number; rejected: number }[];
  waits: { start: number; end: number }[];
}

/** The changes of an object, and the requests that were rejected or changed nothing. The newest comes first. */
export interface Writes extends Page<(Change & Pick<TimelineRow, "remarks">) | TimelineRow> {
  /** When a wait for the object ended. */
  waitEnd: number | null;
  /** The index on this page of the last write before that, if later ones follow. It may be out of range. */
  current: number | null;
}

export interface TracedObject {
  id: string;
  title: string;
  state: "Exists" | "Existed" | "Terminating" | "Was terminating" | "Deleted" | "Not found" | "Unknown";
  changes: number;
  requests: number;
}

interface Parts {
  summary: Summary;
  timeline: Timeline;
  /** `absence` says what follows for an object that is not in the list. */
  objects: Page<TracedObject> & { absence: string };
  object: TracedObject & {
    statements: { text: string; time: number | null }[];
    events: { time: number; event: KubeEvent }[];
    firstRequest: number | null;
    /** The last state of the object that the section has, unless it was deleted. */
    final: KubeObject | null;
  };
  writes: Writes;
}

/** Reads a part of the trace, and reads it again when the parameters change. */
export function useTrace<Name extends keyof Parts>(part: Name, params: Params): Async<Parts[Name]> {
  const path = `/console/trace/${part}${queryString(params)}`;
  return useAsync(() => request<Parts[Name]>(path), [path]);
}
