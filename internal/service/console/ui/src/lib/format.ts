// Formatting of numbers, sizes and times. Counts and offsets arrive as decimal strings, because JavaScript
// numbers are exact only up to 2^53.

const plain = new Intl.NumberFormat("en-US");

/** Formats an integer with thousands separators. */
export function count(value: string | number | bigint | null | undefined): string {
  if (value === null || value === undefined || value === "") return "–";
  try {
    return plain.format(typeof value === "string" ? BigInt(value) : value);
  } catch {
    return String(value);
  }
}

const short = new Intl.NumberFormat("en-US", { notation: "compact", maximumFractionDigits: 1 });

/** Formats a number for an axis or a legend: 950, 1.2K, 35M. */
export function compact(value: number): string {
  return short.format(value);
}

/** Subtracts two decimal strings. */
export function minus(a: string, b: string): bigint {
  return BigInt(a) - BigInt(b);
}

const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

/** Formats a size in bytes with a binary unit. */
export function bytes(value: string | number | null | undefined): string {
  if (value === null || value === undefined || value === "") return "–";
  let size = Number(value);
  if (size < 0) return "–";

  let unit = 0;
  while (size >= 1024 && unit < units.length - 1) {
    size /= 1024;
    unit++;
  }

  const whole = unit === 0 || size >= 100 || Number.isInteger(size);
  return `${whole ? Math.round(size) : size.toFixed(1)} ${units[unit]}`;
}

/** Formats a per-second rate. The API uses -1 for an unknown rate. */
export function rate(value: number | null | undefined, unit = ""): string {
  if (value === null || value === undefined || !Number.isFinite(value) || value === -1) return "–";
  const n = value >= 100 || Number.isInteger(value) ? plain.format(Math.round(value)) : value.toFixed(1);
  return `${n}${unit}/s`;
}

/** Formats a duration in milliseconds using its two largest units. */
export function duration(value: string | number | null | undefined): string {
  if (value === null || value === undefined || value === "") return "–";
  let ms = Number(value);
  if (!Number.isFinite(ms)) return "–";

  const sign = ms < 0 ? "-" : "";
  ms = Math.abs(ms);
  if (ms < 1000) return `${sign}${ms > 0 && ms < 10 ? Number(ms.toFixed(1)) : Math.round(ms)} ms`;

  const parts: [number, string][] = [
    [86_400_000, "d"],
    [3_600_000, "h"],
    [60_000, "min"],
    [1000, "s"],
  ];

  const first = parts.findIndex(([size]) => ms >= size);
  const [size, name] = parts[first]!;
  let text = `${sign}${Math.floor(ms / size)} ${name}`;
  const next = parts[first + 1];
  const rest = next ? Math.floor((ms % size) / next[0]) : 0;
  if (next && rest > 0) text += ` ${rest} ${next[1]}`;
  return text;
}

export type Zone = "local" | "UTC";

function formatter(zone: Zone): Intl.DateTimeFormat {
  // The Swedish locale writes dates in the order of ISO 8601, with a decimal comma that time() replaces.
  return new Intl.DateTimeFormat("sv-SE", {
    timeZone: zone === "UTC" ? "UTC" : undefined,
    year: "numeric",
    month: "2-digit",
    day: "2-digit",
    hour: "2-digit",
    minute: "2-digit",
    second: "2-digit",
    fractionalSecondDigits: 3,
  });
}
const formatters: Record<Zone, Intl.DateTimeFormat> = { local: formatter("local"), UTC: formatter("UTC") };

/** Formats epoch milliseconds as 2026-11-23 10:15:00.000. */
export function time(ms: string | number | null | undefined, zone: Zone): string {
  if (ms === null || ms === undefined || ms === "" || Number(ms) < 0) return "–";
  const date = new Date(Number(ms));
  if (Number.isNaN(date.getTime())) return "–";
  return formatters[zone].format(date).replace(",", ".") + (zone === "UTC" ? " Z" : "");
}

/** Parses the format of time(), with optional seconds, into epoch milliseconds. Returns "" for invalid input. */
export function parseTime(text: string, zone: Zone): string {
  const match = /^\s*(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d(:\d\d(\.\d{1,3})?)?)\s*Z?\s*$/.exec(text);
  if (!match) return "";
  const ms = Date.parse(`${match[1]}T${match[2]}${zone === "UTC" ? "Z" : ""}`);
  return Number.isNaN(ms) ? "" : String(ms);
}

/** Formats the time of an event, omitting the date if it is today. */
export function recent(ms: number, zone: Zone, now = Date.now()): string {
  const text = time(ms, zone).slice(0, 19);
  return text.slice(0, 10) === time(now, zone).slice(0, 10) ? text.slice(11) : text;
}

/** Formats a time relative to now, such as "5 min ago". */
export function ago(ms: number, now: number): string {
  const elapsed = now - ms;
  return elapsed < 1000 ? "just now" : `${duration(elapsed).split(" ").slice(0, 2).join(" ")} ago`;
}

/** Formats a count with the singular or plural form of a noun. */
export function plural(n: number | bigint | string, one: string, many = `${one}s`): string {
  return `${count(n)} ${String(n) === "1" ? one : many}`;
}

/** Formats the host of a group member, which Kafka's protocol reports with a leading slash. */
export const memberHost = (host: string) => host.replace(/^\//, "");

/** Summarizes a topic's cleanup.policy and retention.ms, as in "7 d" or "compact, 7 d". */
export function retention({ cleanupPolicy = "", retentionMs }: { cleanupPolicy?: string; retentionMs?: string }): string {
  if (!cleanupPolicy.includes("delete")) return cleanupPolicy || "–";
  return (cleanupPolicy.includes("compact") ? "compact, " : "") + (retentionMs === "-1" ? "no time limit" : duration(retentionMs));
}
