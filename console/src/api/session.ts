/** Signing in and out. */

import { ApiError, hasCode, request, SESSION_KEY } from "./http";
import type { Finding } from "./tools";

const SESSION_PATH = "/console/session";
/** The localStorage key of a value that changes with each sign-out, which a tab can compare whenever it loads. */
const SIGN_OUT_KEY = "crdkit.signOut";
/** The sessionStorage key that says whose drafts and URL a tab has. */
const TAB_USER_KEY = "crdkit.user";

/** The signed-in user, and what the console needs to know about the server. */
export interface Session {
  user: string;
  /** The Kubernetes version that the server emulates, and all that the playground can. */
  kubeVersion: string;
  kubeVersions: string[];
  /** How often the files given to `crdkit ui` have been reloaded. */
  filesRevision: number;
  /** Null if the user may not read them. */
  fileProblems: FileProblem[] | null;
}

/** What went wrong with one object in the files given to `crdkit ui`. */
export interface FileProblem {
  /** Identifies the object among the problems of its file. */
  id: string;
  file: string;
  object: string;
  findings: Finding[];
  /** Whether the object only waits for another problem to be fixed, such as an invalid CRD. */
  isConsequence: boolean;
  /** The source of the object, if it is a CRD. */
  crd: string | null;
}

/** Why a session has no `fileProblems`. */
export const FILES_FORBIDDEN = new ApiError(403, "Reading file problems needs permission to get /console/files.");

/** Exchanges a sign-in code or a bearer token for a session. Returns false if the server rejects it. */
export async function signIn(credential: string): Promise<boolean> {
  const session = await request<{ id: string }>(SESSION_PATH, { method: "POST", credential }).catch(nullIfUnauthorized);
  if (session) localStorage.setItem(SESSION_KEY, session.id);
  return session !== null;
}

/** Ends the session, and reloads the page to drop everything that it had read. */
export async function signOut() {
  localStorage.setItem(SIGN_OUT_KEY, crypto.randomUUID());
  await Promise.allSettled([request(SESSION_PATH, { method: "DELETE" })]); // A stopped server has no sessions left.
  localStorage.removeItem(SESSION_KEY);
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

/**
 * Loads the session for a tab. After a sign-out or for another user, the tab first loses its drafts and its URL.
 *
 * They survive a session that has only expired, as when the server was restarted.
 */
export async function enterSession(): Promise<Session | null> {
  const session = await loadSession<Session>();
  const signOut = localStorage.getItem(SIGN_OUT_KEY);
  const earlier = JSON.parse(sessionStorage.getItem(TAB_USER_KEY) ?? "null");
  if (earlier && (earlier.signOut !== signOut || (session && session.user !== earlier.user))) {
    sessionStorage.clear();
    history.replaceState(null, "", "/");
  }
  if (session) sessionStorage.setItem(TAB_USER_KEY, JSON.stringify({ user: session.user, signOut }));
  return session;
}

function nullIfUnauthorized(error: unknown): null {
  if (hasCode(error, 401)) return null;
  throw error;
}
