import assert from "node:assert/strict";
import { test } from "node:test";
import { changes, parseConfig } from "./draft.ts";

test("an edit sends only what changed", () => {
  const before = { name: "a", password: "hidden", topics: "x", old: "1" };
  assert.deepEqual(changes(before, { password: "hidden", topics: "y", added: "" }), { set: { topics: "y", added: "" }, remove: ["old"] });
});

test("both of Connect's formats are accepted, and numbers stay exact", () => {
  const want = { name: "a", max: "9223372036854775807", on: "true", text: 'say "1"' };
  const config = '"max": 9223372036854775807, "on": true, "text": "say \\"1\\""';
  assert.deepEqual(parseConfig(`{"name": "a", ${config}}`), want);
  assert.deepEqual(parseConfig(`{"name": "a", "config": {${config}}}`), want);
  for (const text of ["[]", "{", '{"a": [1]}', '{"a": null}']) assert.throws(() => parseConfig(text));
});
