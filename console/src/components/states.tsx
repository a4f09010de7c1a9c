/** What a pane shows when it is loading, is empty or has failed. */

import { createContext, type ComponentChildren } from "preact";
import { useContext } from "preact/hooks";
import { hasCode } from "../api/http";
import type { Async } from "../lib/hooks";
import { Icon, type IconName } from "./Icon";

/** Whether the server responds. If not, one notice above the page says so, and the panes do not repeat it. */
export const Reachable = createContext(true);

export function Loading() {
  return (
    <div class="state loading" role="status">
      Loading…
    </div>
  );
}

/** A centered message, whose children explain what to do next. */
export function EmptyState({ icon, title, children }: { icon: IconName; title: string; children?: ComponentChildren }) {
  return (
    <div class="state" role="status">
      <Icon name={icon} />
      <strong>{title}</strong>
      <div>{children}</div>
    </div>
  );
}

/** Describes a failed request. `forbiddenHint` replaces the default advice for a 403. */
export function ErrorState({
  error,
  retry,
  forbiddenHint,
}: {
  error: Error;
  retry?: () => void;
  forbiddenHint?: string;
}) {
  const retryButton = retry && (
    <button class="button" onClick={retry}>
      Try again
    </button>
  );
  if (!useContext(Reachable))
    return (
      <EmptyState icon="note" title="This needs the server">
        {retryButton}
      </EmptyState>
    );
  if (hasCode(error, 403)) {
    return (
      <EmptyState icon="lock" title="Forbidden">
        <p>{error.message}</p>
        <p>{forbiddenHint ?? "Grant this with RBAC, or sign in with another token."}</p>
      </EmptyState>
    );
  }
  const title = hasCode(error, 0)
    ? "Cannot reach the server"
    : hasCode(error, 404)
      ? "Not found"
      : "Something went wrong";
  return (
    <EmptyState icon="error" title={title}>
      <p>{error.message}</p>
      {retryButton}
    </EmptyState>
  );
}

/** Renders the value of an asynchronous call with `children`, or else its loading or error state. */
export function Await<T>({ state, children }: { state: Async<T>; children: (value: T) => ComponentChildren }) {
  if (state.value !== undefined) return <>{children(state.value)}</>;
  return state.error ? <ErrorState error={state.error} retry={state.retry} /> : <Loading />;
}

/** A banner for a failed request, if there is an `error`. The children say what follows from it. */
export function ErrorBanner({ error, children }: { error?: Error; children?: ComponentChildren }) {
  const reachable = useContext(Reachable);
  return error && reachable ? (
    <Banner>
      {children} {error.message}
    </Banner>
  ) : null;
}

/** A warning across the top of a pane. */
export function Banner({ children }: { children: ComponentChildren }) {
  return (
    <div class="banner tone-warning" role="alert">
      <Icon name="warning" />
      <span>{children}</span>
    </div>
  );
}
