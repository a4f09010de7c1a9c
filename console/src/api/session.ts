/** Signing in and out. */

import { hasCode, request, SESSION_KEY } from "./http";
import type { Finding } from "./tools";

const SESSION_PATH = "/console/session";

/** The signed-in user, and what the console needs to know about the server. */
export interface Session {
  user: string;
  /** The Kubernetes version that the server emulates, and all that the playground can. */
  kubeVersion: string;
  kubeVersions: string[];
  /** How often the files given to `crdkit ui` have been reloaded. */
  filesRevision: number;
  fileProblems: FileProblem[];
}

/** What went wrong with one object in the files given to `crdkit ui`. */
export interface FileProblem {
  file: string;
  object: string;
  findings: Finding[];
  /** The source of the object, if it is a CRD. */
  crd: string | null;
}

/** Exchanges a sign-in code or a bearer token for a session. Returns false if the server rejects it. */
export async function signIn(credential: string): Promise<boolean> {
  const session = await request<{ id: string }>(SESSION_PATH, { method: "POST", credential }).catch(nullIfUnauthorized);
  if (session) localStorage.setItem(SESSION_KEY, session.id);
  return session !== null;
}

/** Ends the session, and reloads the page to drop everything that it had read. */
export async function signOut() {
  await Promise.allSettled([request(SESSION_PATH, { method: "DELETE" })]); // A stopped server has no sessions left.
  localStorage.removeItem(SESSION_KEY);
  sessionStorage.clear();
  location.reload();
}

/** Returns the code in the URL, if the page was opened through a sign-in link. */
export function signInCode(): string | undefined {
  return location.hash.match(/^#code=([\w-]+)/)?.[1];
}

/** Returns the current session, or null if there is none. A sign-in code in the URL is redeemed and removed. */
export async function loadSession<T>(): Promise<T | null> {
  const code = signInCode();
  if (code) {
    history.replaceState(null, "", "/");
    await signIn(code);
  }
  return localStorage.getItem(SESSION_KEY) ? request<T>(SESSION_PATH).catch(nullIfUnauthorized) : null;
}

function nullIfUnauthorized(error: unknown): null {
  if (hasCode(error, 401)) return null;
  throw error;
}
