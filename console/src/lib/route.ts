/** Keeps the current view and its parameters in the URL fragment: #/crds?name=databases.demo.example.com&tab=lint. */

import { useLayoutEffect, useState } from "preact/hooks";
import { useWindowEvent } from "./hooks";

export type View = "crds" | "playground" | "objects" | "files";
export type Params = Record<string, string | undefined>;

/** Whether the page shows a trace file, and not a server. The trace is then its only view, whatever the URL names. */
export const SHOWS_TRACE = document.getElementById("app")!.dataset.mode === "trace";

function currentRoute(): { view: View; params: Params } {
  const [, view = "crds"] = location.hash.match(/^#\/(crds|playground|objects|files)/) ?? [];
  const [, query] = location.hash.match(/\?(.*)/) ?? [];
  return { view: view as View, params: Object.fromEntries(new URLSearchParams(query)) };
}

/** Returns the current route, and renders again when it changes. */
export function useRoute() {
  const [route, setRoute] = useState(currentRoute);
  useWindowEvent("hashchange", () => setRoute(currentRoute()));
  return route;
}

/** Formats the parameters that have a value as a query string, including the question mark. */
export function queryString(params: Params): string {
  const entries = Object.entries(params).flatMap(([name, value]) => (value ? [[name, value]] : []));
  return entries.length ? `?${new URLSearchParams(entries)}` : "";
}

/** Returns the URL of a view. */
export function linkTo(view: View | "trace", params: Params = {}): string {
  return `#/${view}${queryString(params)}`;
}

/** Returns the current URL with some parameters changed. An empty value removes a parameter. */
export function linkWith(changes: Params): string {
  const { view, params } = currentRoute();
  return linkTo(SHOWS_TRACE ? "trace" : view, { ...params, ...changes });
}

/** Changes parameters of the current URL, adding an entry to the browser's history. */
export function navigate(changes: Params) {
  location.assign(linkWith(changes));
}

/** Changes parameters of the current URL without adding an entry to the browser's history. */
export function replaceParams(changes: Params) {
  history.replaceState(null, "", linkWith(changes));
  dispatchEvent(new Event("hashchange"));
}

/** Writes a default into the URL if the parameter is missing, so that the view stays put when the default changes. */
export function useDefaultParam(name: string, value: string | undefined) {
  useLayoutEffect(() => {
    if (value && !currentRoute().params[name]) replaceParams({ [name]: value });
  }, [value]);
}
