// Formatting of numbers, sizes and times. Counts and offsets arrive as decimal strings, because JavaScript
// numbers are exact only up to 2^53.

const day = 86_400_000;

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
    [day, "d"],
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

/** Returns how many milliseconds the local clocks are ahead of UTC at an instant. */
const offsetAt = (ms: number) => -new Date(ms).getTimezoneOffset() * 60_000;

/** Returns when the local clocks show what UTC shows at wall: never if they skip that time, and twice if they repeat it. */
export function instantsAt(wall: number): number[] {
  const offsets = new Set([offsetAt(wall - day), offsetAt(wall + day)]);
  return [...offsets].map((offset) => wall - offset).filter((ms) => ms + offsetAt(ms) === wall);
}

/** Formats the local offset from UTC at an instant, as in -05:00. */
export const utcOffset = (ms: number) => (offsetAt(ms) < 0 ? "-" : "+") + new Date(Math.abs(offsetAt(ms))).toISOString().slice(11, 16);

const wallText = (wall: number) => new Date(wall).toISOString().replace("T", " ").slice(0, -1);

/** Formats epoch milliseconds as 2026-11-23 10:15:00.000. A local time that occurs twice is followed by its offset. */
export function time(ms: string | number | null | undefined, zone: Zone): string {
  if (ms === null || ms === undefined || ms === "" || Number(ms) < 0) return "–";
  const at = Number(ms);
  const wall = zone === "UTC" ? at : at + offsetAt(at);
  if (Number.isNaN(new Date(wall).getTime())) return "–";

  if (zone === "UTC") return `${wallText(wall)} Z`;
  return instantsAt(wall).length > 1 ? `${wallText(wall)} ${utcOffset(at)}` : wallText(wall);
}

/** Formats an instant for a preview, in the local zone and in UTC. */
export function exactTime(ms: number): string {
  const utc = `${wallText(ms)} UTC`;
  const local = `${wallText(ms + offsetAt(ms))} ${utcOffset(ms)} (${Intl.DateTimeFormat().resolvedOptions().timeZone})`;
  return (offsetAt(ms) === 0 ? utc : `${local}, which is ${utc}`).replaceAll(".000", "");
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
