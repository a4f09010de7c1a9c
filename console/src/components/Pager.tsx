/** The footer of a list that has pages. */

import { counted, formatNumber } from "../lib/format";

interface Props {
  /** The number of items on all pages, and what one of them is. */
  total: number;
  noun: string;
  /** Counts from 0. */
  page: number;
  pages: number;
  onChange: (page: number) => void;
}

export function Pager({ total, noun, page, pages, onChange }: Props) {
  const button = (label: string, target: number) => (
    <button class="button" disabled={target === page} onClick={() => onChange(target)}>
      {label}
    </button>
  );
  return (
    <div class="toolbar footer">
      <span class="grow">{counted(total, noun)}</span>
      {pages > 1 && (
        <div class="row">
          {pages > 2 && button("First", 0)}
          {button("Previous", Math.max(page - 1, 0))}
          <span>
            Page {formatNumber(page + 1)} of {formatNumber(pages)}
          </span>
          {button("Next", Math.min(page + 1, pages - 1))}
          {pages > 2 && button("Last", pages - 1)}
        </div>
      )}
    </div>
  );
}
