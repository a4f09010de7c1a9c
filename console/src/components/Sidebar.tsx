/** A filterable list of kinds, by API group. */

import { useEffect, useRef } from "preact/hooks";
import { matches } from "../lib/format";
import { replaceParams } from "../lib/route";
import { Search } from "./controls";

interface Props {
  /** What the items are, in the plural. */
  noun: string;
  items: { id: string; group: string; kind: string }[];
  selected?: string;
  /** The URL parameter `kinds`, which each `link` must keep. */
  query?: string;
  link: (id: string) => string;
}

/** The list is one stop for the Tab key; the arrow keys move within it. */
export function Sidebar({ noun, items, selected, query = "", link }: Props) {
  const root = useRef<HTMLElement>(null);
  const shown = items.filter(({ id, kind }) => matches(`${id} ${kind}`, query));
  const tabStop = shown.find(({ id }) => id === selected) ?? shown[0];
  useEffect(() => {
    root.current!.querySelector("[aria-current=true]")?.scrollIntoView({ block: "nearest" });
  }, [selected]);

  function onKeyDown(event: KeyboardEvent) {
    const step = { ArrowUp: -1, ArrowDown: 1 }[event.key];
    if (!step) return;
    event.preventDefault();
    const stops = [...root.current!.querySelectorAll<HTMLElement>("input, a")];
    stops[stops.indexOf(event.target as HTMLElement) + step]?.focus();
  }

  return (
    <nav class="sidebar" aria-label={noun} ref={root} onKeyDown={onKeyDown}>
      <Search label={`Filter ${noun}`} value={query} onChange={(kinds) => replaceParams({ kinds })} />
      <div class="sidebar-groups">
        {[...Map.groupBy(shown, (item) => item.group || "core")].map(([group, members]) => (
          <div key={group} role="group" aria-label={group}>
            <p title={group}>{group}</p>
            {members.map(({ id, kind }) => (
              <a
                key={id}
                href={link(id)}
                title={id}
                aria-current={id === selected}
                tabIndex={id === tabStop?.id ? 0 : -1}
              >
                {kind}
              </a>
            ))}
          </div>
        ))}
        {!shown.length && <p>No matching {noun}</p>}
      </div>
    </nav>
  );
}
