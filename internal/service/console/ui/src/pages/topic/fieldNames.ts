import type { Json } from "../../lib/json.ts";

/** Limits on the number and depth of suggested fields. */
const maxFields = 60;
const maxDepth = 4;

const step = (name: string) => (/^[A-Za-z_]\w*$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`);

/** Returns the paths of the leaf fields of a JSON value, in filter syntax. */
export function fieldNames(of: Json, prefix: string, depth = 0): string[] {
  if (of.kind !== "object" || depth === maxDepth) return depth === 0 ? [] : [prefix];
  return of.entries.flatMap(([name, value]) => fieldNames(value, prefix + step(name), depth + 1)).slice(0, maxFields);
}

/** Splits a comma-separated list of field paths, ignoring commas within quotes. */
export const splitFields = (text: string): string[] => text.match(/(?:[^,"]|"(?:[^"\\]|\\.)*")+/g) ?? [];
