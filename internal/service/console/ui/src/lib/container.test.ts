import assert from "node:assert/strict";
import { test } from "node:test";
import { forContainer } from "./container.ts";

test("only the connection options change", () => {
  const value = String.raw`'it'\''s -b here'`;
  assert.equal(
    forContainer(`brolga consume a -b 127.0.0.1:9092 --registry http://localhost:8081 | brolga produce b --value ${value} -b x:1`, "k:1"),
    `brolga consume a -b k:1 | brolga produce b --value ${value} -b k:1`,
  );
});
