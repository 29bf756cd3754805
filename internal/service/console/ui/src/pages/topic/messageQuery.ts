import type { Isolation, Position } from "../../api/types.ts";
import { parseSigned, read } from "../../lib/parse.ts";
import type { Deserializers } from "./deserializers.ts";
import { splitFields } from "./fieldNames.ts";

/** The state of the Records tab, as stored in the URL. */
export interface View {
  position: Position | "live";
  offset?: string;
  timestamp?: string;
  until?: string;
  partitions: number[];
  q: string;
  filter: string;
  isolation: Isolation;
  limit: number;
  /** The record fields shown as columns. */
  fields: string[];
  deserializers: Deserializers;
}

/** The selectable page sizes. */
export const pageSizes = [25, 50, 100, 250, 500];

/** Parses the view from the URL query. */
export function readView(query: URLSearchParams, remembered: string[] = [], deserializers: Deserializers = {}): View {
  const position = query.get("from") ?? "newest";
  return {
    position: (["newest", "oldest", "offset", "time", "live"].includes(position) ? position : "newest") as View["position"],
    offset: parseInteger(query.get("offset")),
    timestamp: parseTimestamp(query.get("time")),
    until: parseTimestamp(query.get("until")),
    partitions: (query.get("partitions") ?? "").split(",").filter(Boolean).map(Number).filter(Number.isInteger),
    q: query.get("q") ?? "",
    filter: query.get("filter") ?? "",
    isolation: query.get("committed") ? "read_committed" : "read_uncommitted",
    limit: pageSizes.find((n) => String(n) === query.get("limit")) ?? 50,
    fields: query.has("fields") ? splitFields(query.get("fields")!) : remembered,
    deserializers,
  };
}

const parseInteger = (text: string | null) => read(text ?? "", parseSigned).value;

/** Parses a timestamp into milliseconds. Values large enough to be microseconds or nanoseconds are converted. */
export function parseTimestamp(text: string | null): string | undefined {
  const n = parseInteger(text);
  if (n === undefined || n.startsWith("-")) return undefined;
  if (n.length > 17) return n.slice(0, -6); // nanoseconds
  if (n.length > 14) return n.slice(0, -3); // microseconds
  return n;
}

/** Converts a view to API parameters, for use as a query or a request body. */
export function apiQuery(view: View) {
  return {
    position: view.position === "live" ? ("newest" as const) : view.position,
    partitions: view.partitions,
    offset: view.position === "offset" ? (view.offset ?? "0") : undefined,
    timestamp: view.position === "time" ? (view.timestamp ?? "0") : undefined,
    until: view.until,
    q: view.q || undefined,
    filter: view.filter || undefined,
    isolation: view.isolation,
    limit: view.limit,
    fields: view.fields,
    ...view.deserializers,
  };
}
