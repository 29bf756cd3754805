import { exactTime, instantsAt, time, utcOffset, type Zone } from "./format.ts";
import type { Parsed } from "./parse.ts";

const date = /(\d{4}-\d\d-\d\d)(?:T|,? +)/;
const clock = /(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)? *([AP]M)?/;
const zoneSuffix = /(Z|UTC|GMT)? *(?:([+-])([01]\d)(?::?([0-5]\d))?(?: UTC)?)?/;
const pattern = new RegExp(`^${date.source}${clock.source} *${zoneSuffix.source}$`, "i");

/** Parses a time into epoch milliseconds. zone applies only if the text has none. */
export function parseTime(text: string, zone: Zone, now = Date.now()): Parsed {
  const at = (ms: number) => (ms < 0 ? { error: "Enter a time after 1970." } : { value: String(ms), meaning: exactTime(ms) });
  if (/^\d{13}$/.test(text)) return at(Number(text));

  const [local, inUtc] = text.split(/ \(\S+\), which is /); // as exactTime() prints it
  if (inUtc) {
    const parsed = parseTime(local!, zone);
    return parsed.value === parseTime(inUtc, zone).value ? parsed : { error: "These are two different times. Enter one of them." };
  }

  const isToday = /^\d\d:\d\d:\d\d$/.test(text); // as recent() prints it
  const isDate = /^\d{4}-\d\d-\d\d$/.test(text);
  const complete = isDate ? `${text} 00:00` : text;
  const match = pattern.exec(isToday ? `${time(now, zone).slice(0, 10)} ${text}` : complete);
  if (!match) return { error: "Enter a date and a time, such as 2026-12-31 23:59 or 2026-12-31T23:59:00Z." };
  const [, day, hour, minute, second = "00", fraction = "", half, utc, sign, offsetHours, offsetMinutes = "0"] = match;

  const hour24 = half ? (Number(hour) % 12) + (half.toUpperCase() === "PM" ? 12 : 0) : Number(hour);
  const iso = `${day}T${String(hour24).padStart(2, "0")}:${minute}:${second}.${fraction.padEnd(3, "0").slice(0, 3)}Z`;
  const wall = new Date(iso);
  // Date turns 31 February into a day in March.
  const exists = wall.toJSON() === iso && (!half || (Number(hour) >= 1 && Number(hour) <= 12));
  if (!exists) return { error: "This date or time does not exist." };

  if (sign) return at(wall.getTime() - Number(`${sign}1`) * (Number(offsetHours) * 60 + Number(offsetMinutes)) * 60_000);
  if (utc || zone === "UTC") return at(wall.getTime());

  const instants = instantsAt(wall.getTime());
  if (instants.length === 0) return { error: "This time does not exist in your time zone, because the clocks went forward." };
  if (instants.length > 1) return { error: `This time occurs twice in your time zone. Add ${instants.map(utcOffset).join(" or ")}.` };
  return at(instants[0]!);
}
