import type { Event, Finding } from "../api/types.ts";
import { causes } from "./health.ts";

/** Replaces the API's marker for an unknown value (-1) with null, which charts draw as a gap. */
export const withGaps = (values: number[]) => values.map((v) => (v < 0 ? null : v));

/** Returns the indexes of the values that have a gap on both sides, and therefore need a dot to be visible. */
export function isolatedPoints(values: ArrayLike<number | null | undefined>): number[] {
  const known = (i: number) => typeof values[i] === "number";
  return Array.from(values, (_, i) => i).filter((i) => known(i) && !known(i - 1) && !known(i + 1));
}

/** Returns the range of a time axis in seconds. It fits the data, but spans at least the given minutes. */
export const timeRange = (first: number, last: number, minutes = 1): [number, number] => [Math.min(first, last - minutes * 60), last];

/** Returns the range of a value axis. It reaches at least 1, because the labels have at most one decimal place. */
export const valueRange = (max: number): [number, number] => [0, Math.max(max * 1.08, 1)];

/** Returns the mean of each value and those in the preceding window. Gaps remain. */
export function smooth(times: number[], values: (number | null)[], windowMs: number): (number | null)[] {
  return values.map((value, i) => {
    if (value === null) return null;

    let from = i;
    while (from > 0 && values[from - 1] !== null && times[i]! - times[from - 1]! < windowMs) from--;
    const inWindow = values.slice(from, i + 1);
    return inWindow.reduce((sum: number, v) => sum + v!, 0) / inWindow.length;
  });
}

/** The start of an incident, in Unix milliseconds. */
export interface Marker {
  at: number;
  label: string;
}

/** Returns a marker for each current cause, and for the warnings and errors among the events before those. */
export function markers(findings: Finding[], events: Event[] = []): Marker[] {
  const current = causes(findings).flatMap((f) => (f.since && f.brief ? [{ at: f.since, label: f.brief }] : []));
  const first = Math.min(...current.map((m) => m.at)) - 30_000; // an event can precede its own finding
  const earlier = events.filter((e) => e.at < first && (e.status === "bad" || e.status === "warning"));
  return [...current, ...earlier.map((e) => ({ at: e.at, label: e.sentence }))];
}
