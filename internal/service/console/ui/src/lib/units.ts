// Human-readable durations and sizes, such as "7 days" or "1.5 GiB", for configs measured in milliseconds,
// seconds, minutes, hours or bytes.

/** The size in milliseconds, the name to display and the accepted spellings of each unit. */
const durationUnits: [number, string, string[]][] = [
  [86_400_000, "day", ["d", "day", "days"]],
  [3_600_000, "hour", ["h", "hour", "hours"]],
  [60_000, "minute", ["m", "min", "mins", "minute", "minutes"]],
  [1000, "second", ["s", "sec", "secs", "second", "seconds"]],
  [1, "ms", ["ms", "millisecond", "milliseconds"]],
];
const weeks = ["w", "week", "weeks"];
const sizes = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const inMs: Record<string, number> = { ms: 1, seconds: 1000, minutes: 60_000, hours: 3_600_000 };

const decimal = /(?:[1-9]\d{0,2}(?:,\d{3})+|\d+)(?:\.\d+)?/.source;

/** Parses a number without a sign. It can have thousands separators, or an exponent as Kafka's tools print it. */
export function parseDecimal(text: string): number | undefined {
  return new RegExp(`^${decimal}(e[+-]?\\d+)?$`, "i").test(text) ? Number(text.replaceAll(",", "")) : undefined;
}

/** Converts a human-readable amount to the config's unit. Returns the input unchanged if it cannot be parsed. */
export function parseAmount(text: string, unit: string | undefined): string {
  const parts = [...text.trim().matchAll(new RegExp(`(${decimal})\\s*([a-z]+)\\s*,?\\s*`, "gi"))];
  // The amounts must make up the whole text.
  if (parts.length === 0 || parts.map((p) => p[0]).join("") !== text.trim()) return text;

  let sum = 0;
  for (const [, number, word] of parts) {
    const size = sizeOf(word!.toLowerCase(), unit);
    const mayBeMonths = unit !== "bytes" && (word === "M" || (word === "m" && parts.length === 1));
    if (!size || mayBeMonths) return text;
    sum += parseDecimal(number!)! * size;
  }

  // Sizes are printed rounded, as in 1.1 GiB. A duration may be off only by the error of floating-point arithmetic.
  const whole = Math.round(sum);
  const isWhole = (unit === "bytes" && sum >= 1024) || Math.abs(sum - whole) < 1e-5;
  return isWhole && Number.isSafeInteger(whole) ? String(whole) : text;
}

/** Returns how many of the config's units one word, such as "gib" or "days", stands for. */
function sizeOf(word: string, unit: string | undefined): number | undefined {
  if (unit === "bytes") {
    const power = ["b", "k", "m", "g", "t", "p"].indexOf(word[0]!);
    return power >= 0 && /^(b|bytes?|[kmgtp](i?b)?)$/.test(word) ? 1024 ** power : undefined;
  }

  const ms = weeks.includes(word) ? 7 * 86_400_000 : durationUnits.find(([, , names]) => names.includes(word))?.[0];
  return unit && inMs[unit] && ms ? ms / inMs[unit] : undefined;
}

/** Long.MAX_VALUE and Integer.MAX_VALUE, which Kafka uses to mean "unlimited". */
const unlimitedValues = ["9223372036854775807", "2147483647"];

/** Formats a value so that parseAmount() parses it back exactly. Returns undefined if the plain number is just as readable. */
export function formatAmount(value: string | null | undefined, unit: string | undefined): string | undefined {
  if (!value || !/^\d{1,15}$/.test(value) || value === "0" || unlimitedValues.includes(value)) return undefined;
  let rest = Number(value);

  if (unit === "bytes") {
    let power = 0;
    while (rest >= 1024 && rest % 1024 === 0 && power < sizes.length - 1) {
      rest /= 1024;
      power++;
    }
    return power > 0 ? `${rest} ${sizes[power]}` : undefined;
  }

  if (!unit || !inMs[unit]) return undefined;
  rest *= inMs[unit];
  const parts: string[] = [];
  for (const [size, name] of durationUnits) {
    const whole = Math.floor(rest / size);
    if (whole > 0) parts.push(`${whole} ${name}${whole > 1 && size > 1 ? "s" : ""}`);
    rest %= size;
  }
  return parts.length <= 2 ? parts.join(" ") : undefined;
}

/** Returns whether a config value means "unlimited". */
export const isUnlimited = (value: string | null | undefined, unit: string | undefined) =>
  Boolean(unit && value && unlimitedValues.includes(value));
