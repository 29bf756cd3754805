import assert from "node:assert/strict";
import { test } from "node:test";
import { parseOffsetList } from "./offsetList.ts";

test("blank lines and padding are ignored", () => {
  assert.deepEqual(parseOffsetList("\n orders , 1, 42\r\n\n"), { offsets: [{ topic: "orders", partition: 1, offset: "42" }] });
});

test("a malformed line rejects the whole list", () => {
  for (const line of ["orders,1", "orders,1,1,000", "orders,x,7", "orders,1,7x", "topic,partition,offset"]) {
    const { offsets, error } = parseOffsetList(`orders,0,5\n\n${line}`);
    assert.deepEqual(offsets, [], line);
    assert.match(error ?? "", /^Line 3 /, line);
  }
});
