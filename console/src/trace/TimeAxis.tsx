/** The activity over the duration of a section, with its rejections and waits. */

import type { Section, Timeline } from "../api/trace";
import { formatTime } from "../lib/format";

/** The height of a bar for a single row, as a fraction of the highest. */
const MIN_HEIGHT = 0.15;

interface Props {
  section: Section;
  timeline: Timeline;
  /** The time that is marked. */
  time: number;
  onChange: (time: number) => void;
}

/** Draws a bar for each interval. A slider lies over the bars, so that both a click and the keyboard select a time. */
export function TimeAxis({ section: { start, end }, timeline: { activity, waits }, time, onChange }: Props) {
  const interval = (end - start) / activity.length || 1;
  const positionOf = (time: number) => (time - start) / interval;
  const selected = Math.min(Math.max(Math.round(positionOf(time)), 0), activity.length - 1);
  const highest = Math.max(...activity.map(({ rows }) => rows));

  function bar(index: number, count: number, tone: string) {
    const height = Math.max(count / highest, MIN_HEIGHT);
    return count > 0 && <rect class={tone} x={index + 0.1} y={1 - height} width={0.8} height={height} />;
  }

  return (
    <div class="time-axis">
      <svg viewBox={`0 0 ${activity.length} 1`} preserveAspectRatio="none" aria-hidden="true">
        {waits.map(({ start, end }) => (
          <rect
            class="wait tone-warning"
            x={positionOf(start)}
            width={Math.max(end - start, 0) / interval}
            height={1}
          />
        ))}
        {activity.map(({ rows }, index) => bar(index, rows, "tone-neutral"))}
        {activity.map(({ rejected }, index) => bar(index, rejected, "tone-error"))}
        <line x1={selected + 0.5} x2={selected + 0.5} y2={1} />
      </svg>
      <input
        type="range"
        aria-label="Time"
        aria-valuetext={formatTime(time)}
        max={activity.length - 1}
        value={selected}
        onInput={(event) => onChange(start + event.currentTarget.valueAsNumber * interval)}
      />
      <span>{formatTime(start)}</span>
      <span>
        <span class="tone-error">Rejections</span> · <span class="tone-warning">Waits</span>
      </span>
      <span>{formatTime(end)}</span>
    </div>
  );
}
