import assert from "node:assert/strict";
import { test } from "node:test";
import { isolatedPoints, timeRange, withGaps } from "./series.ts";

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
