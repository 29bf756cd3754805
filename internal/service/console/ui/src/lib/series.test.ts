import assert from "node:assert/strict";
import { test } from "node:test";
import { isolatedPoints, smooth, timeRange, valueRange, withGaps } from "./series.ts";

test("unknown values become gaps, and zero does not", () => {
  assert.deepEqual(withGaps([0, -1, 2]), [0, null, 2]);
});

test("a value between two gaps gets a dot", () => {
  assert.deepEqual(isolatedPoints([0, null, 1, 2, null, 3]), [0, 5]);
});

test("the time axis fits the data", () => {
  assert.deepEqual(timeRange(1000, 1300), [1000, 1300]);
  assert.deepEqual(timeRange(1295, 1300), [1240, 1300]);
});

test("the time axis spans the selected period, however little data there is", () => {
  assert.deepEqual(timeRange(1295, 1300, 15), [400, 1300]);
});

test("the value axis reaches 1, however low the rate is", () => {
  assert.deepEqual(valueRange(0.03), [0, 1]);
});

test("smoothing averages over the window and stops at gaps", () => {
  assert.deepEqual(smooth([0, 5, 10, 15, 20], [0, 10, 0, null, 8], 10), [0, 5, 5, null, 8]);
});
