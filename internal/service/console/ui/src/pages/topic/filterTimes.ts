// A filter reads a time without an offset as UTC, wherever it runs, while the page may show local times.
import { time, utcOffset, type Zone } from "../../lib/format.ts";
import { parseTime } from "../../lib/parseTime.ts";

const withoutOffset = /\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?)?(?=["'])/;
/** A field of the value may itself lack an offset, so only comparisons with the record's timestamp are changed. */
const comparedWithTimestamp = new RegExp(`(?<=(?<![\\w.-])timestamp\\s*(?:[=!]=|[<>]=?)\\s*["'])${withoutOffset.source}`, "g");

/** Returns whether a filter has a time that it reads as UTC for lack of an offset. */
export const hasTimeWithoutOffset = (filter: string) => withoutOffset.test(filter);

/** Adds the page's offset to the times whose closing quote has just been typed, at a position in [from, to). */
export function addOffsets(filter: string, from: number, to: number, zone: Zone): string {
  return filter.replace(comparedWithTimestamp, (typed: string, at: number) => {
    const quote = at + typed.length;
    const ms = Number(parseTime(typed, zone).value);
    const needsOffset = zone === "local" && !Number.isNaN(ms) && utcOffset(ms) !== "+00:00";
    if (quote < from || quote >= to || !needsOffset) return typed;
    return (typed.includes(":") ? typed : time(ms, zone).slice(0, 16)) + utcOffset(ms);
  });
}
