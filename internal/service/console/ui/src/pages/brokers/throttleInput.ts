import { bytes } from "../../lib/format.ts";
import type { Parser } from "../../lib/parse.ts";
import { parseAmount, parseDecimal } from "../../lib/units.ts";

const mebibyte = 1 << 20;

/** Parses a rate into bytes per second. A number without a unit is in MiB/s. */
export const parseThrottle: Parser = (text) => {
  const amount = text.replace(/ ?\/s$/i, "");
  const rate = parseDecimal(parseAmount(parseDecimal(amount) === undefined ? amount : `${amount} MiB`, "bytes"));
  if (!rate || !Number.isSafeInteger(rate)) return { error: "Enter a positive number, or a rate such as 500 KiB/s." };
  return { value: String(rate), meaning: `${bytes(rate)}/s` };
};

/** Formats bytes per second so that parseThrottle() parses them back exactly. */
export function throttleText(rate: string): string {
  const mebibytes = String(Number((Number(rate) / mebibyte).toFixed(3)));
  return parseThrottle(mebibytes).value === rate ? mebibytes : `${rate} B/s`;
}
