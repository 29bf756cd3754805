/** Replaces the API's marker for an unknown value (-1) with null, which charts draw as a gap. */
export const withGaps = (values: number[]) => values.map((v) => (v < 0 ? null : v));

/** Returns the indexes of the values that have a gap on both sides, and therefore need a dot to be visible. */
export function isolatedPoints(values: ArrayLike<number | null | undefined>): number[] {
  const known = (i: number) => typeof values[i] === "number";
  return Array.from(values, (_, i) => i).filter((i) => known(i) && !known(i - 1) && !known(i + 1));
}

/** Returns the range of a time axis in seconds. It fits the data, but spans at least a minute. */
export const timeRange = (first: number, last: number): [number, number] => [Math.min(first, last - 60), last];
