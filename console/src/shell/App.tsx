/** The root component: the sign-in form, the header and the current view, or a trace. */

import { useEffect, useErrorBoundary, useState } from "preact/hooks";
import { isReachable, SESSION_EXPIRED, SESSION_KEY } from "../api/http";
import { enterSession, loadSession, signInCode, type Session } from "../api/session";
import type { TraceSession } from "../api/trace";
import { Await, Banner, ErrorState, Reachable } from "../components/states";
import { CrdsView } from "../crds/CrdsView";
import { useAsync, usePolled, useWindowEvent } from "../lib/hooks";
import { SHOWS_TRACE, useRoute } from "../lib/route";
import { ObjectsView } from "../objects/ObjectsView";
import { PlaygroundView } from "../playground/PlaygroundView";
import { TraceView } from "../trace/TraceView";
import { FilesView } from "./FilesView";
import { Header, TITLES } from "./Header";
import { LinkNeeded, SignIn } from "./SignIn";

const VIEWS = { crds: CrdsView, playground: PlaygroundView, objects: ObjectsView, files: FilesView };
const POLL_SECONDS = 2;

export function App() {
  // Reload when the user changes, here or in another tab, so that nothing of the previous user's data remains.
  useWindowEvent(SESSION_EXPIRED, () => location.reload());
  useWindowEvent("storage", (event: StorageEvent) => [SESSION_KEY, null].includes(event.key) && location.reload());
  useWindowEvent("pageshow", (event: PageTransitionEvent) => event.persisted && location.reload());
  useWindowEvent("hashchange", () => signInCode() && location.reload());
  useWindowEvent("keydown", focusSearchOnSlash);
  const reachable = usePolled(isReachable, POLL_SECONDS).value ?? true;
  return (
    <Reachable.Provider value={reachable}>
      {!reachable && <Banner>Cannot reach the server. Check that crdkit is still running.</Banner>}
      {SHOWS_TRACE ? <TraceApp /> : <ServerApp />}
    </Reachable.Provider>
  );
}

function TraceApp() {
  const session = useAsync(loadSession<TraceSession>, []);
  const [error, clearError] = useErrorBoundary((error) => reportError(error));
  useWindowEvent("hashchange", clearError);
  if (error) return <ErrorState error={error} retry={clearError} />;
  return <Await state={session}>{(value) => (value ? <TraceView session={value} /> : <LinkNeeded />)}</Await>;
}

function ServerApp() {
  const session = useAsync(enterSession, []);
  return (
    <Await state={session}>
      {(value) => (value ? <Console initial={value} /> : <SignIn onSuccess={session.retry} />)}
    </Await>
  );
}

/** Renders the view that the URL names, or the error if rendering it fails. */
function Console({ initial }: { initial: Session }) {
  const session = usePolled(loadSession<Session>, POLL_SECONDS).value ?? initial;
  const { view, params } = useRoute();
  const [lastCrd, setLastCrd] = useState<string>();
  const [error, clearError] = useErrorBoundary((error) => reportError(error));
  useEffect(() => {
    document.title = [params.name, TITLES[view], "crdkit"].filter(Boolean).join(" · ");
    clearError();
    if (params.name) setLastCrd(params.name);
  }, [view, params.name]);
  const View = VIEWS[view];
  // The other views follow the files by themselves, and keep their focus.
  const key = view === "crds" ? session.filesRevision : view;
  return (
    <>
      <Header session={session} current={view} params={params} crd={params.name ?? lastCrd} />
      <main>
        {error ? (
          <ErrorState error={error} retry={clearError} />
        ) : (
          <View key={key} session={session} params={params} onShowCrd={setLastCrd} />
        )}
      </main>
    </>
  );
}

function focusSearchOnSlash(event: KeyboardEvent) {
  if (event.key !== "/" || (event.target as Element).closest("input, [contenteditable]")) return;
  event.preventDefault();
  document.querySelector<HTMLElement>("[aria-keyshortcuts='/']")?.focus();
}
