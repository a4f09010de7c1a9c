/** A tree of fields that follows the ARIA tree pattern. Only the rows in view are rendered. */

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Badge } from "../components/controls";
import { Icon } from "../components/Icon";
import { counted } from "../lib/format";
import { toJson } from "../lib/json";
import { constraints, rulesOf, typeName, type Field } from "./fields";

const ROW_PIXELS = 30;
const RENDERED_ROWS = 100;
const PAGE_ROWS = 15;

interface Props {
  /** The fields whose ancestors are all expanded, in order. */
  rows: Field[];
  /** The paths of the expanded fields. */
  expanded: Set<string>;
  highlighted: Set<Field>;
  selected: Field;
  onSelect: (field: Field) => void;
  onToggle: (field: Field) => void;
}

export function SchemaTree(props: Props) {
  const { rows, selected } = props;
  const tree = useRef<HTMLDivElement>(null);
  const [scrollTop, setScrollTop] = useState(0);
  const first = Math.max(0, Math.floor(scrollTop / ROW_PIXELS) - PAGE_ROWS);
  const isSelectionShown = rows.includes(selected);
  const isRendered = (field: Field, index: number) =>
    field === selected || (index >= first && index < first + RENDERED_ROWS);

  useLayoutEffect(() => {
    tree.current!.querySelector("#selected-field")?.scrollIntoView({ block: "nearest" });
  }, [selected.path, isSelectionShown]);

  return (
    <div
      ref={tree}
      class="tree"
      role="tree"
      aria-label="Schema"
      aria-activedescendant={isSelectionShown ? "selected-field" : undefined}
      tabIndex={0}
      onKeyDown={(event) => handleKey(event, props)}
      onScroll={(event) => setScrollTop(event.currentTarget.scrollTop)}
    >
      <div style={{ height: `${rows.length * ROW_PIXELS}px` }}>
        {rows.flatMap((field, index) =>
          isRendered(field, index) ? <TreeRow key={field.path} {...props} field={field} index={index} /> : [],
        )}
      </div>
    </div>
  );
}

/** Moves the selection, or expands or collapses the selected field, in response to a key. */
function handleKey(event: KeyboardEvent, { rows, expanded, selected, onSelect, onToggle }: Props) {
  const move = (step: number) => onSelect(rows[Math.max(0, Math.min(rows.indexOf(selected) + step, rows.length - 1))]!);
  const isOpen = selected.children.length > 0 && expanded.has(selected.path);
  const action = {
    ArrowDown: () => move(1),
    ArrowUp: () => move(-1),
    PageDown: () => move(PAGE_ROWS),
    PageUp: () => move(-PAGE_ROWS),
    Home: () => move(-Infinity),
    End: () => move(Infinity),
    ArrowRight: () => (isOpen ? move(1) : onToggle(selected)),
    ArrowLeft: () => (isOpen ? onToggle(selected) : onSelect(selected.ancestors.at(-1) ?? selected)),
    Enter: () => onToggle(selected),
  }[event.key];
  if (!action || event.altKey || event.metaKey) return;
  event.preventDefault();
  action();
}

function TreeRow({
  field,
  index,
  expanded,
  highlighted,
  selected,
  onSelect,
  onToggle,
}: Props & { field: Field; index: number }) {
  const { name, schema, ancestors, children } = field;
  const siblings = ancestors.at(-1)?.children ?? [field];
  const rules = rulesOf(field).length;
  const limits = constraints(schema).filter(([keyword]) => keyword !== "default" && keyword !== "required");
  return (
    <div
      role="treeitem"
      id={field === selected ? "selected-field" : undefined}
      aria-selected={field === selected}
      aria-expanded={children.length ? expanded.has(field.path) : undefined}
      aria-level={ancestors.length + 1}
      aria-posinset={siblings.indexOf(field) + 1}
      aria-setsize={siblings.length}
      style={{ top: `${index * ROW_PIXELS}px`, height: `${ROW_PIXELS}px`, "--depth": ancestors.length }}
      onClick={() => onSelect(field)}
      onDblClick={() => onToggle(field)}
    >
      <span class="toggle" onClick={() => onToggle(field)} onDblClick={(event) => event.stopPropagation()}>
        {children.length > 0 && <Icon name="chevron" />}
      </span>
      <code class="field-name">{highlighted.has(field) ? <mark>{name}</mark> : name}</code>
      <code class="field-type">{typeName(schema)}</code>
      {field.required && <span class="required">required</span>}
      {"default" in schema && <code class="field-default">= {toJson(schema.default)}</code>}
      <span class="field-limits">{limits.map((pair) => pair.join(": ")).join(" · ")}</span>
      {rules > 0 && <Badge tone="note">{counted(rules, "rule")}</Badge>}
    </div>
  );
}
