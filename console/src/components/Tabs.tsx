/** Tabs that follow the ARIA tabs pattern. */

import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import { formatNumber } from "../lib/format";
import { navigate } from "../lib/route";
import { Badge, type Tone } from "./controls";

interface Tab {
  id: string;
  label: string;
  count?: number;
  tone?: Tone;
  content: ComponentChildren;
}

/** Shows the `selected` tab, or the first. Choosing a tab sets a `parameter` of the URL. */
export function Tabs({ tabs, selected, parameter = "tab" }: { tabs: Tab[]; selected?: string; parameter?: string }) {
  const prefix = useId();
  const current = tabs.find((tab) => tab.id === selected) ?? tabs[0]!;

  function onKeyDown(event: KeyboardEvent, index: number) {
    const target = { ArrowLeft: index - 1, ArrowRight: index + 1, Home: 0, End: -1 }[event.key];
    if (target === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    const { id } = tabs.at(target % tabs.length)!;
    document.getElementById(prefix + id)!.focus();
    navigate({ [parameter]: id });
  }

  return (
    <>
      <div class="tabs" role="tablist">
        {tabs.map(({ id, label, count, tone }, index) => (
          <button
            key={id}
            id={prefix + id}
            role="tab"
            aria-selected={id === current.id}
            tabIndex={id === current.id ? 0 : -1}
            onClick={() => navigate({ [parameter]: id })}
            onKeyDown={(event) => onKeyDown(event, index)}
          >
            {label}
            {!!count && <Badge tone={tone}>{formatNumber(count)}</Badge>}
          </button>
        ))}
      </div>
      <div key={current.id} class="pane" role="tabpanel" aria-labelledby={prefix + current.id}>
        {current.content}
      </div>
    </>
  );
}
