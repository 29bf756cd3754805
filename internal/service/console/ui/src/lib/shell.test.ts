import assert from "node:assert/strict";
import { test } from "node:test";
import { quoted } from "./shell.ts";

test("a quoted word has no control characters", () => {
  assert.equal(quoted("it's"), String.raw`'it'\''s'`);
  assert.equal(quoted("a\n'\u202e\0"), String.raw`$'a\012\047\342\200\256\134x00'`);
});
