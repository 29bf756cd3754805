import assert from "node:assert/strict";
import { test } from "node:test";
import { age, amount, type SortValue, sortRows } from "./order.ts";

const itself = (value: SortValue) => value;

function assertOrder<T>(ascending: T[], value: (row: T) => SortValue) {
  const descending = ascending.toReversed();
  assert.deepEqual(sortRows(descending, value, false), ascending);
  assert.deepEqual(sortRows(ascending, value, true), descending);
}

test("numbers sort by size, and precede text", () => {
  assertOrder([-1200n, -1, 0, 0.25, 0.5, 2n, 10, Number.MAX_VALUE, "excluded"], itself);
});

test("offsets stay exact beyond 2^53", () => {
  assertOrder(["0", "9", "10", "9007199254740992", "9007199254740993", "9223372036854775807"], amount);
});

test("names are in natural order, whatever they say", () => {
  assertOrder(["10.0.0.2", "10.0.0.10", "none", "orders-2", "orders-10", "Payments"], itself);
});

test("the latest event has the smallest age", () => {
  assertOrder([3000, "2000", 1000], age);
  assert.equal(age("0"), undefined);
});

test("equal rows keep their order in both directions", () => {
  const rows = ["bb", "c", "aa", "a"];
  const length = (row: string) => row.length;
  assert.deepEqual(sortRows(rows, length, false), ["c", "a", "bb", "aa"]);
  assert.deepEqual(sortRows(rows, length, true), ["bb", "aa", "c", "a"]);
  assert.deepEqual(rows, ["bb", "c", "aa", "a"], "the input is unchanged");
});

test("rows without a value are last in both directions", () => {
  const rows = ["-1", "40", null, 0, -1, undefined, "", NaN];
  const unknown = ["-1", null, -1, undefined, "", NaN];
  assert.deepEqual(sortRows(rows, amount, false), [0, "40", ...unknown]);
  assert.deepEqual(sortRows(rows, amount, true), ["40", 0, ...unknown]);
  assert.deepEqual(sortRows(["", "b", "a"], itself, false), ["a", "b", ""]);
});
