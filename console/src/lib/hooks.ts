/** General-purpose hooks. */

import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";

/** The state of an asynchronous call. While a new call is pending, the previous outcome remains. */
export interface Async<T> {
  value?: T;
  error?: Error;
  pending: boolean;
  retry: () => void;
}

/**
 * Calls `load` whenever the inputs have changed and then stayed the same for `debounceMs`.
 *
 * Calls never overlap, and outdated ones are skipped, so typing cannot use up the browser's connections.
 */
export function useAsync<T>(load: () => Promise<T>, inputs: unknown[], debounceMs = 0): Async<T> {
  const [state, setState] = useState<Omit<Async<T>, "retry">>({ pending: true });
  const [attempt, setAttempt] = useState(0);
  const queue = useRef(Promise.resolve());

  useLayoutEffect(() => {
    let outdated = false;
    async function call() {
      if (outdated) return;
      const outcome = await load().then(
        (value) => ({ value }),
        (error: Error) => ({ error }),
      );
      if (!outdated) setState({ ...outcome, pending: false });
    }
    setState((previous) => ({ ...previous, pending: true }));
    const timer = setTimeout(() => (queue.current = queue.current.then(call)), debounceMs);
    return () => {
      outdated = true;
      clearTimeout(timer);
    };
  }, [...inputs, attempt]);

  return { ...state, retry: () => setAttempt((count) => count + 1) };
}

/** Calls `load` every few seconds while the page is visible. After an error, the last value remains available. */
export function usePolled<T>(load: () => Promise<T>, seconds: number): Async<T> {
  const state = useAsync(load, []);
  const lastValue = useRef(state.value);
  lastValue.current = state.value ?? lastValue.current;
  useInterval(() => state.pending || state.retry(), seconds);
  return { ...state, value: lastValue.current };
}

/** Returns the time in milliseconds, and renders again every second. */
export function useNow(): number {
  const [now, setNow] = useState(Date.now);
  useInterval(() => setNow(Date.now()), 1);
  return now;
}

function useInterval(callback: () => void, seconds: number) {
  const latest = useLatest(callback);
  useEffect(() => {
    const timer = setInterval(() => document.hidden || latest.current(), seconds * 1000);
    return () => clearInterval(timer);
  }, [seconds]);
}

/** Listens to an event on the window for as long as the component is mounted. */
export function useWindowEvent<E extends Event>(type: string, listener: (event: E) => void) {
  const latest = useLatest(listener);
  useLayoutEffect(() => {
    const handle = (event: Event) => latest.current(event as E);
    addEventListener(type, handle);
    return () => removeEventListener(type, handle);
  }, [type]);
}

/** Returns a reference to the value from the most recent render, for use in long-lived callbacks. */
export function useLatest<T>(value: T) {
  const reference = useRef(value);
  reference.current = value;
  return reference;
}
