import { useEffect, useEffectEvent } from "react";
import { time } from "../../lib/format.ts";
import { type Parser, parseSigned } from "../../lib/parse.ts";
import { parseTime } from "../../lib/parseTime.ts";
import { useSettings } from "../../lib/settings.ts";
import { type Input, useInput } from "../../parts/TextField.tsx";
import type { View } from "./messageQuery.ts";

/** The fields of the start position of the Records tab. While error is set, the URL has an earlier value, which must not be used. */
export function useStartInputs(view: View, set: (patch: Record<string, string | null>) => void) {
  const { zone } = useSettings();
  const parse: Parser = (text) => parseTime(text, zone);
  const format = (ms: string) => ms && time(ms, zone).replace(/\.000| Z$/g, "");

  const offset = useUrlInput(view.offset, String, parseSigned, (offset) => set({ offset }));
  const start = useUrlInput(view.timestamp, format, parse, (time) => set({ time }));
  const end = useUrlInput(view.until, format, parse, (until) => set({ until }));

  const errors: Record<string, string | undefined> = { offset: offset.error, time: start.error ?? end.error };
  return { offset, start, end, error: errors[view.position] };
}

/** An input that stores its value in the URL once the user pauses. */
function useUrlInput(inUrl: string | undefined, format: (value: string) => string, parse: Parser, store: (value: string) => void): Input {
  const stored = inUrl ?? "";
  const formatted = format(stored);
  const input = useInput(parse, formatted);
  const { value = "", error } = input;
  const apply = useEffectEvent(store);

  // A value that the user has just typed keeps its text. The Back button, or another time zone, replaces it.
  useEffect(() => {
    if (error || value !== stored) input.setText(formatted);
  }, [formatted]);

  useEffect(() => {
    if (error || value === stored) return;
    const timer = setTimeout(() => apply(value), 300);
    return () => clearTimeout(timer);
  }, [value, error, stored]);

  return input;
}
