/** Authenticated requests to the console's server. */

import { parseJson } from "../lib/json";

/** The localStorage key of the session ID. Unlike a cookie, it is never sent to other ports of the same host. */
export const SESSION_KEY = "crdkit.session";

/** Dispatched on the window when the server no longer accepts the session. */
export const SESSION_EXPIRED = "crdkit:session-expired";

/** A failed request. `code` is the HTTP status, or 0 if the server could not be reached. */
export class ApiError extends Error {
  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message);
  }
}

/** Returns whether an error is a failed request with the given HTTP status. */
export function hasCode(error: unknown, code: number): boolean {
  return error instanceof ApiError && error.code === code;
}

/** One page of a list that the server keeps. `page` counts from 0. */
export interface Page<T> {
  items: T[];
  total: number;
  page: number;
  pages: number;
}

interface Options extends RequestInit {
  accept?: string;
  /** Sent instead of the session ID. */
  credential?: string;
}

/** Sends a request and returns the successful response. Throws ApiError. */
export async function send(path: string, { accept, credential, ...init }: Options = {}): Promise<Response> {
  const headers = new Headers({
    Accept: accept ?? "application/json",
    Authorization: `Bearer ${credential ?? localStorage.getItem(SESSION_KEY)}`,
  });
  const response = await fetch(path, { ...init, headers, credentials: "omit", cache: "no-store" }).catch(() => {
    throw new ApiError(0, "Check that crdkit is still running.");
  });
  if (response.ok) return response;
  if (response.status === 401 && credential === undefined) {
    localStorage.removeItem(SESSION_KEY);
    dispatchEvent(new Event(SESSION_EXPIRED));
  }
  const isStatus = response.headers.get("Content-Type") === "application/json";
  throw new ApiError(response.status, isStatus ? (await response.json()).message : await response.text());
}

/** Sends a request and parses its JSON response. Throws ApiError. */
export async function request<T>(path: string, options?: Options): Promise<T> {
  return parseJson(await (await send(path, options)).text());
}

/** Returns whether the server responds. This needs no session. */
export function isReachable(): Promise<boolean> {
  return fetch("/icon.svg", { method: "HEAD", cache: "no-store" }).then(
    () => true,
    () => false,
  );
}

/** Yields the values of a response that has one JSON value per line. */
export async function* jsonLines<T>(response: Response): AsyncGenerator<T> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let partial = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (partial + chunk.value).split("\n");
    partial = lines.pop()!;
    for (const line of lines) yield parseJson<T>(line);
  }
}
