/** Scrolls a list to a moment of the trace. */

import { useLayoutEffect, useRef } from "preact/hooks";

/** How many pixels of the items before the current one stay in view. */
const CONTEXT_HEIGHT = 60;

/**
 * Returns a reference for a positioned list. When `content` changes, the list scrolls to its item with `aria-current`,
 * or else to its top. Unlike `scrollIntoView`, this does not move the page around the list.
 */
export function useScrollToCurrent<List extends HTMLElement>(content: unknown) {
  const list = useRef<List>(null);
  useLayoutEffect(() => {
    const current = list.current?.querySelector<HTMLElement>("[aria-current]");
    list.current?.scrollTo({ top: current ? current.offsetTop - CONTEXT_HEIGHT : 0 });
  }, [content]);
  return list;
}
