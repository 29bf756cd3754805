import assert from "node:assert/strict";
import { test } from "node:test";
import { parseThrottle, throttleError } from "./throttleInput.ts";

test("an invalid throttle is an error, unlike an empty one", () => {
  for (const text of ["10MB", "1,5", "0", "-1", "Infinity"]) assert.ok(throttleError(text), text);
  for (const text of ["", " ", "0.5", " 10 "]) assert.equal(throttleError(text), undefined, text);
  assert.equal(parseThrottle("0.5"), "524288");
});
