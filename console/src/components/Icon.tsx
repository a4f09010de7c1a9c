/** Decorative line icons. */

const CIRCLE = "M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 1 0 0-13";
const PATHS = {
  chevron: "M6 4l4 4-4 4",
  close: "M4 4l8 8M12 4l-8 8",
  error: `${CIRCLE}M6 6l4 4M10 6l-4 4`,
  lock: "M3 7h10v7H3zM5 7V5a3 3 0 0 1 6 0v2",
  note: `${CIRCLE}M8 7.5V11M8 5v.1`,
  play: "M4.5 2.5v11L13 8z",
  search: "M7 2.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 1 0 0-9M10.5 10.5L14 14",
  success: `${CIRCLE}M5.3 8.2l1.9 1.9 3.5-4`,
  table: "M2 3h12v10H2zM2 6.5h12M6 6.5V13",
  theme: "M13.5 9.5a5.8 5.8 0 1 1-7-7a5.2 5.2 0 0 0 7 7",
  tree: "M9 3H3v10h3M3 8h3M9 8h5M9 13h5",
  warning: "M8 2l6.5 11.5h-13zM8 6.5V9M8 11.2v.1",
};

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class={`icon icon-${name}`} viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
