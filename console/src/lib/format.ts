/** Formats values for display. */

import { toJson } from "./json";

const TIME_UNITS = { d: 86400, h: 3600, m: 60 };

export function formatNumber(value: number | bigint): string {
  return value.toLocaleString("en-US");
}

/** Formats a count with its noun: "1 rule", "2 rules". */
export function counted(count: number | bigint, noun: string): string {
  return `${formatNumber(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** Formats the time since an RFC 3339 timestamp: "90s", "5m", "3d". */
export function formatAge(timestamp: string, now: number): string {
  const seconds = Math.max(0, (now - Date.parse(timestamp)) / 1000);
  const [unit, size] = Object.entries(TIME_UNITS).find(([, size]) => seconds >= 2 * size) ?? ["s", 1];
  return `${Math.floor(seconds / size)}${unit}`;
}

let utcOffset: number | undefined;

/** Makes all later times use a zone that is some seconds ahead of UTC, in place of the browser's. */
export function setUtcOffset(seconds: number) {
  utcOffset = seconds;
}

/** Formats a time in Unix seconds as a date and a time of day: "2030-01-31 14:03:27.120". */
export function formatDateTime(seconds: number): string {
  const offset = utcOffset ?? -60 * new Date(seconds * 1000).getTimezoneOffset();
  return new Date(Math.round((seconds + offset) * 1000)).toISOString().replace("T", " ").slice(0, -1);
}

/** Formats a time in Unix seconds as the time of day, with milliseconds: "14:03:27.120". */
export function formatTime(seconds: number): string {
  return formatDateTime(seconds).split(" ")[1]!;
}

/** Returns the length of an age that the server has formatted, such as "2d3h". */
export function ageInSeconds(age: string): number {
  const units: Record<string, number> = { ...TIME_UNITS, y: 365 * TIME_UNITS.d, s: 1 };
  return [...age.matchAll(/(\d+)([ydhms])/g)].reduce((sum, [, count, unit]) => sum + Number(count) * units[unit!]!, 0);
}

/** Returns a string as it is, and any other value as JSON. */
export function formatValue(value: unknown): string {
  return typeof value === "string" ? value : toJson(value);
}

/** Returns whether a string contains every word of a search query, ignoring case. */
export function matches(string: string, query: string): boolean {
  const lowerCase = string.toLowerCase();
  return query
    .toLowerCase()
    .split(" ")
    .every((word) => lowerCase.includes(word));
}
