import assert from "node:assert/strict";
import { test } from "node:test";
import { addOffsets, hasTimeWithoutOffset } from "./filterTimes.ts";

process.env.TZ = "America/New_York";

test("only a timestamp that has just been typed gets the page's offset", () => {
  const typed = (filter: string) => addOffsets(filter, 0, filter.length, "local");
  assert.equal(typed('timestamp > "2027-01-08 16:32:53"'), 'timestamp > "2027-01-08 16:32:53-05:00"');
  assert.equal(typed('timestamp<"2027-07-08"'), 'timestamp<"2027-07-08 00:00-04:00"');
  for (const unchanged of [
    'timestamp > "2027-01-08 16:32:53Z"',
    'timestamp > "2027-01-08 16:32',
    'timestamp > "2027-11-07 01:30"', // it occurs twice
    'value.timestamp == "2027-01-08 16:32:53"',
  ])
    assert.equal(typed(unchanged), unchanged);

  const earlier = 'timestamp > "2027-01-08" ';
  assert.equal(addOffsets(earlier, earlier.length - 1, earlier.length, "local"), earlier);
  assert.equal(addOffsets(earlier, 0, earlier.length, "UTC"), earlier);
  assert.ok(hasTimeWithoutOffset(earlier) && !hasTimeWithoutOffset(typed(earlier)));
});
