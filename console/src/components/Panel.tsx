/** A pane that opens beside a list. */

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { linkWith, navigate, type Params } from "../lib/route";
import { Icon } from "./Icon";

/** Opens a panel by changing URL parameters. If it is open already, it gets the focus, which scrolls it into view. */
export function PanelLink({ params, children }: { params: Params; children: ComponentChildren }) {
  function focusIfOpen(event: { currentTarget: HTMLAnchorElement }) {
    if (event.currentTarget.href === location.href) document.querySelector<HTMLElement>(".panel")?.focus();
  }

  return (
    <a href={linkWith(params)} onClick={focusIfOpen}>
      {children}
    </a>
  );
}

/** A panel takes the focus when it opens, unless `takesFocus` is false. Escape closes it and gives the focus back. */
export function Panel({
  title,
  controls,
  takesFocus = true,
  children,
}: {
  title: string;
  controls?: ComponentChildren;
  takesFocus?: boolean;
  children: ComponentChildren;
}) {
  const panel = useRef<HTMLElement>(null);
  const opener = useRef(document.activeElement as HTMLElement | null);
  useLayoutEffect(() => {
    if (takesFocus) panel.current!.focus();
  }, []);

  function close() {
    navigate({ object: "", changes: "" });
    opener.current?.focus();
  }

  return (
    <section
      class="pane panel"
      aria-label={title}
      tabIndex={-1}
      ref={panel}
      onKeyDown={(event) => event.key === "Escape" && !event.defaultPrevented && close()}
    >
      <div class="heading">
        <h2>{title}</h2>
        {controls}
        <button class="button quiet" aria-label="Close" onClick={close}>
          <Icon name="close" />
        </button>
      </div>
      {children}
    </section>
  );
}
