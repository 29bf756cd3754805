import assert from "node:assert/strict";
import { test } from "node:test";
import { parseAmount, formatAmount } from "./units.ts";

test("parseAmount parses durations and sizes", () => {
  const cases: [string, string, string][] = [
    ["7 days", "ms", "604800000"],
    ["1 week", "ms", "604800000"],
    ["1.5h", "ms", "5400000"],
    ["1 day 12 hours", "hours", "36"],
    ["2 minutes", "seconds", "120"],
    ["1 GiB", "bytes", "1073741824"],
    ["5 MB", "bytes", "5242880"],
    ["10 k", "bytes", "10240"],
    // Invalid amounts are passed through for the broker to reject.
    ["6 M", "ms", "6 M"],
    ["6m", "ms", "6m"],
    ["a week", "ms", "a week"],
    ["604800001", "ms", "604800001"],
    ["7 days", "bytes", "7 days"],
    ["5 MB", "ms", "5 MB"],
    ["30 seconds", "minutes", "30 seconds"],
    ["-1", "ms", "-1"],
    ["7 days!", "ms", "7 days!"],
  ];
  for (const [text, unit, want] of cases) assert.equal(parseAmount(text, unit), want, `${text} in ${unit}`);
});

test("formatted amounts can be parsed back", () => {
  for (const [value, unit, words] of [
    ["604800000", "ms", "7 days"],
    ["5400000", "ms", "1 hour 30 minutes"],
    ["168", "hours", "7 days"],
    ["604800001", "ms", "7 days 1 ms"],
    ["1048588", "bytes", undefined],
    ["1073741824", "bytes", "1 GiB"],
    ["9223372036854775807", "ms", undefined],
    ["-1", "ms", undefined],
    ["123456789", "ms", undefined],
  ] as const) {
    assert.equal(formatAmount(value, unit), words);
    if (words) assert.equal(parseAmount(words, unit), value);
  }
});
