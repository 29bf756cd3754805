import assert from "node:assert/strict";
import { test } from "node:test";
import { parseOffsetList, parsePartitionList } from "./offsetList.ts";

test("blank lines and padding are ignored", () => {
  assert.deepEqual(parseOffsetList("\n orders , 1, 42\r\n\n"), { value: [{ topic: "orders", partition: 1, offset: "42" }] });
});

test("a spreadsheet's mark, quotes, final commas and empty rows are ignored", () => {
  assert.deepEqual(parseOffsetList('\ufeff"orders","1",42,\r\n,,,\r\n'), { value: [{ topic: "orders", partition: 1, offset: "42" }] });
});

test("the error names semicolons and a header row", () => {
  assert.match(parseOffsetList("orders;0;5").error ?? "", /^Line 1 has semicolons/);
  assert.match(parseOffsetList("\ntopic,partition,offset\norders,0,5").error ?? "", /^Line 2 looks like a header row/);
});

test("a malformed line rejects the whole list", () => {
  for (const line of ["orders,1", "orders,1,1,000", "orders,x,7", "orders,1,7x", "topic,partition,offset", "orders,0,6"]) {
    const { value, error } = parseOffsetList(`orders,0,5\n\n${line}`);
    assert.equal(value, undefined, line);
    assert.match(error ?? "", /^Line 3 /, line);
  }
});

test("a malformed partition number is an error", () => {
  assert.deepEqual(parsePartitionList("0, 2 11"), { value: [0, 2, 11] });
  assert.match(parsePartitionList("1,000").error ?? "", /^000 /);
  assert.match(parsePartitionList(",").error ?? "", /^An empty entry /);
  assert.match(parsePartitionList("0, 1-3").error ?? "", /^1-3 /);
});
