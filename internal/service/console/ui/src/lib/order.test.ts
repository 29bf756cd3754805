import assert from "node:assert/strict";
import { test } from "node:test";
import { ago, bytes, count, duration, rate, recent } from "./format.ts";
import { sortOrder } from "./order.ts";

const sorted = (cells: string[], descending: boolean) => sortOrder(cells, descending).map((i) => cells[i]);

test("formatted values sort like the values themselves", () => {
  const values = [0, 2, 10, 999, 1500, 59_000, 61_000, 119_000, 3_700_000, 7_100_000, 90_000_000, 2 ** 31, 2 ** 41];
  const now = Date.UTC(2026, 5, 15, 12);
  const columns = [
    ...[bytes, count, duration].map((format) => values.map((n) => format(n))),
    values.map((n) => rate(n / 7, " records")),
    values.map((n) => `≤ ${count(n)}`),
    values.map((n) => `${bytes(n)}/s`),
    [0, 5000, 120_000, 7_200_000].map((n) => ago(now - n, now)),
    [2 * 86_400_000, 86_400_000, 10_000_000, 0].map((n) => recent(now - n, "UTC", now)),
    ["-1,200", "-3", "0.25", "0.5", "2%", "1,000", "1.235e+4", "unlimited"],
    ["10.0.0.2", "10.0.0.10", "orders-2", "orders-10", "Payments"],
  ];
  for (const cells of columns) {
    const reversed = [...cells].reverse();
    assert.deepEqual(sorted(reversed, false), cells);
    assert.deepEqual(sorted(cells, true), reversed);
  }
});

test("cells without a value are last in both directions", () => {
  assert.deepEqual(sorted(["–", "5", "unknown", "40"], false).slice(0, 2), ["5", "40"]);
  assert.deepEqual(sorted(["–", "5", "unknown", "40"], true).slice(0, 2), ["40", "5"]);
});
