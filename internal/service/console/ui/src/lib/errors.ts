/** Returns an error without its paths and URLs, because one failure of a store shows up with a different object each time. */
export const errorKind = (text = "") => text.replace(/\S*\/\S*\/\S*/g, "…");

/** Groups items by a key, in the order of their first occurrence. */
export function groupBy<T>(items: T[], key: (item: T) => string): [T, ...T[]][] {
  const groups = new Map<string, [T, ...T[]]>();
  for (const item of items) {
    const group = groups.get(key(item));
    if (group) group.push(item);
    else groups.set(key(item), [item]);
  }
  return [...groups.values()];
}
