/** The offline tools that the server runs for the console; see crdkit/console/worker.py. */

import type { JsonObject, Path } from "../lib/json";
import { request } from "./http";

/** An error of the server, or the finding of a lint `rule`. */
export interface Finding {
  file: string;
  line: number;
  severity: "error" | "warning" | "note";
  field: string;
  message: string;
  rule?: string;
  why?: string;
  fix?: string;
}

/** An estimated CEL cost and its budget. */
export interface Cost {
  cost: number | bigint;
  limit: number;
  unbounded: boolean;
  /** Why there is no estimate, or empty. */
  error: string;
}

/** The cost of one rule or messageExpression, over all its `evaluations` for one object. */
export interface RuleCost extends Cost {
  /** The location of the expression in the CRD. */
  path: string;
  line: number;
  /** Such as "spec.users[*] rule 1". */
  name: string;
  expression: string;
  evaluations: number | bigint;
  advice: string[];
}

/** The total cost of the CEL expressions in one version of a CRD. */
export interface VersionCosts extends Cost {
  version: string;
  rules: RuleCost[];
}

/** The lint findings and CEL rule costs of a CRD. An invalid CRD has errors, and no served versions. */
export interface Analysis {
  servedVersions: string[];
  findings: Finding[];
  costs: VersionCosts[];
}

/** A difference between two versions. A breaking one may have an `example` object and its `outcome`. */
export interface VersionChange {
  path: string;
  verdict: "breaking" | "review" | "compatible";
  undecided: boolean;
  message: string;
  example: JsonObject | null;
  oldObject?: JsonObject;
  outcome?: string;
}

/** The outcome of a dry-run create or update. */
export interface Write {
  accepted: boolean;
  findings: Finding[];
  /** The object after pruning and defaulting, or null if it could not be decoded. */
  object: JsonObject | null;
  defaulted: { path: Path; field: string; value: unknown }[];
  pruned: { field: string; line: number; reason: string }[];
}

/** The result of the playground. `write` is null if the CRD is invalid. */
export interface Validation {
  analysis: Analysis;
  write: Write | null;
}

/** The input of every tool: a CRD as YAML or JSON, and the Kubernetes version to emulate. */
export interface ToolInput {
  crd: string;
  kubeVersion: string;
}

function run<T>(tool: string, parameters: object): Promise<T> {
  return request("/console/tools", { method: "POST", body: JSON.stringify({ ...parameters, tool }) });
}

/** Lints a CRD and estimates the cost of its rules. */
export function analyze(input: ToolInput): Promise<Analysis> {
  return run("analyze", input);
}

/** Lists what changes for a client that moves from one version of a CRD to another. */
export async function compare(input: ToolInput, from: string, to: string): Promise<VersionChange[]> {
  return (await run<{ changes: VersionChange[] }>("compare", { ...input, from, to })).changes;
}

/** Generates a valid object as YAML, with only the required fields unless `full` is set. */
export async function sample(input: ToolInput, version = "", full = false): Promise<string> {
  return (await run<{ yaml: string }>("sample", { ...input, version, full })).yaml;
}

/** Validates a CRD and a write of `object`, which is an update unless `oldObject` is blank. */
export function validate(
  input: ToolInput & { object: string; oldObject: string; subresource: string; strict: boolean },
): Promise<Validation> {
  return run("validate", input);
}
