/** Small controls that all views use. */

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { formatNumber } from "../lib/format";
import { Icon } from "./Icon";

/** A meaning that has a color in the theme. */
export type Tone = "neutral" | "note" | "success" | "warning" | "error";

interface InputProps<T> {
  label: string;
  value: T;
  onChange: (value: T) => void;
}

export function Badge({ tone = "neutral", children }: { tone?: Tone; children: ComponentChildren }) {
  return <span class={`badge tone-${tone}`}>{children}</span>;
}

/** Marks an object whose deletion has begun. */
export function TerminatingBadge({ metadata }: { metadata: { deletionTimestamp?: string } }) {
  return metadata.deletionTimestamp ? <Badge tone="warning">Terminating</Badge> : null;
}

/** A search box. The slash key focuses the view's `primary` one. Down and Enter call `onLeave`, to go to the results. */
export function Search({
  label,
  value,
  onChange,
  primary,
  onLeave,
}: InputProps<string> & { primary?: boolean; onLeave?: () => void }) {
  function onKeyDown(event: KeyboardEvent) {
    if (!onLeave || event.isComposing || !["ArrowDown", "Enter"].includes(event.key)) return;
    event.preventDefault();
    onLeave();
  }

  return (
    <div class="search">
      <Icon name="search" />
      <input
        type="search"
        aria-label={label}
        aria-keyshortcuts={primary ? "/" : undefined}
        placeholder={label}
        spellcheck={false}
        value={value}
        onKeyDown={onKeyDown}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
      {primary && !value && <kbd aria-hidden="true">/</kbd>}
    </div>
  );
}

/** A drop-down list. With a `placeholder`, the empty string is its first option. `value` is always offered. */
export function Select({
  label,
  value,
  onChange,
  options,
  placeholder,
  labelOf = (option) => option,
}: InputProps<string> & { options: string[]; placeholder?: string; labelOf?: (option: string) => string }) {
  return (
    <label class="labeled">
      {label}
      <select aria-label={label} value={value} onChange={(event) => onChange(event.currentTarget.value)}>
        {placeholder && <option value="">{placeholder}</option>}
        {(!value || options.includes(value) ? options : [value, ...options]).map((option) => (
          <option key={option} value={option}>
            {labelOf(option)}
          </option>
        ))}
      </select>
    </label>
  );
}

export function Checkbox({ label, value, onChange, hint }: InputProps<boolean> & { hint?: string }) {
  return (
    <label class="labeled" title={hint}>
      <input type="checkbox" checked={value} onChange={(event) => onChange(event.currentTarget.checked)} />
      {label}
    </label>
  );
}

/** Renders the first `step` items of a list that may be very long, and a button that adds more. */
export function ShowMore<T>({
  items,
  step = 50,
  children,
}: {
  items: T[];
  step?: number;
  children: (item: T) => ComponentChildren;
}) {
  const [limit, setLimit] = useState(step);
  return (
    <>
      {items.slice(0, limit).map(children)}
      {items.length > limit && (
        <button class="button show-more" onClick={() => setLimit(limit + step)}>
          Show more ({formatNumber(items.length - limit)} left)
        </button>
      )}
    </>
  );
}
