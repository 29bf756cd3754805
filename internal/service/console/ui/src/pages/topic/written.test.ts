import assert from "node:assert/strict";
import { test } from "node:test";
import { wrote } from "./written.ts";

test("the records in the range of a partition are new", () => {
  const result = { partitions: [{ partition: 1, count: 2, first: "9", last: "10" }], records: [] };
  assert.deepEqual(
    ["8", "9", "10", "11"].filter((offset) => wrote(result, { partition: 1, offset })),
    ["9", "10"],
  );
  assert.equal(wrote(result, { partition: 0, offset: "9" }), false);
});

test("a record of another producer within the range is not new", () => {
  const records = ["4", "6"].map((offset) => ({ partition: 0, offset, timestamp: "0" }));
  const result = { partitions: [{ partition: 0, count: 2, first: "4", last: "6" }], records };
  assert.deepEqual(
    ["4", "5", "6"].filter((offset) => wrote(result, { partition: 0, offset })),
    ["4", "6"],
  );
});
