/** The contents of the playground: where they start from, and how they survive navigation and reloads. */

import { getCrd, toManifest } from "../api/crds";
import { ApiError, hasCode } from "../api/http";
import { FILES_FORBIDDEN, type Session } from "../api/session";
import { sample, type ToolInput } from "../api/tools";
import { queryString, type Params } from "../lib/route";
import { toYaml } from "../lib/yaml";
import { STARTER_CRD } from "./starterCrd";

/** The name of an editor, which is also the `file` of the findings that belong in it. */
export type EditorName = "crd" | "object" | "oldObject";

export const EDITOR_TITLES = { crd: "CRD", object: "Object", oldObject: "Old object" };

/** The YAML in the playground's editors, and its settings. `strict` makes unknown fields errors. */
export interface Draft extends ToolInput {
  object: string;
  oldObject: string;
  isUpdate: boolean;
  /** Whether an update goes to the status subresource. */
  isStatus: boolean;
  strict: boolean;
  /** The CRD that the draft started from, once the user has edited a document. */
  startedFrom?: string;
  /** The edited objects of the other versions, which `showVersion` has set aside. */
  setAside?: Record<string, Partial<Pick<Draft, "object" | "oldObject">>>;
}

/** Returns the sessionStorage key of a draft. Each CRD has one, on the server or in a file. */
export function draftKey({ name, file, problem }: Params): string {
  return `crdkit.draft${queryString({ name, file, problem })}`;
}

/**
 * Saves the parts of a draft that the user changed. An unedited CRD thus comes from the server again next time.
 *
 * Returns false if the browser's storage is full.
 */
export function saveEdits(params: Params, edits: Partial<Draft>): boolean {
  try {
    sessionStorage.setItem(draftKey(params), JSON.stringify(edits));
    return true;
  } catch {
    return false;
  }
}

export function loadEdits(params: Params): Partial<Draft> {
  return JSON.parse(sessionStorage.getItem(draftKey(params)) ?? "{}");
}

/** Makes the draft of a CRD show the objects that the user has edited in a version, or else a new sample. */
export function showVersion(name: string, version: string) {
  const { object, oldObject, setAside = {}, ...shared } = loadEdits({ name });
  // The text need not be valid YAML. An object without a version stays, since no link would bring it back.
  const shown = (object ?? oldObject)?.match(/apiVersion"?:\s*["']?[\w.-]+\/([\w-]+)/)?.[1];
  if (shown === version || (object && !shown)) return;
  const { [version]: restored, ...others } = shown ? { ...setAside, [shown]: { object, oldObject } } : setAside;
  saveEdits({ name }, { ...shared, ...restored, setAside: others });
}

async function startingCrd({ name, file, problem = "" }: Params, { fileProblems }: Session): Promise<string> {
  if (name) return toYaml(toManifest(await getCrd(name)));
  if (!file) return STARTER_CRD;
  if (!fileProblems) throw FILES_FORBIDDEN;
  const crd = fileProblems.find((each) => each.file === file && each.id === problem)?.crd;
  if (!crd) throw new ApiError(404, `${file} no longer has this problem.`);
  return crd;
}

/** Returns a draft with the CRD that the URL names and a generated sample. */
export async function newDraft(params: Params, session: Session): Promise<Draft> {
  const { kubeVersion } = session;
  const crd = await startingCrd(params, session);
  const object = await sample({ crd, kubeVersion }, params.version).catch((error) => {
    if (hasCode(error, 400))
      return "# No sample could be generated.\n# Write an object, or fix the CRD\n# and choose Minimal or Full.\n";
    throw error;
  });
  return { ...emptyDraft(kubeVersion), crd, object };
}

export function emptyDraft(kubeVersion: string): Draft {
  return { kubeVersion, crd: "", object: "", oldObject: "", isUpdate: false, isStatus: false, strict: true };
}
