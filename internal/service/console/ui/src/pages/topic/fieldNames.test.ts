import assert from "node:assert/strict";
import { test } from "node:test";
import { parseJson } from "../../lib/json.ts";
import { fieldNames, splitFields } from "./fieldNames.ts";

test("field paths use the filter syntax", () => {
  assert.deepEqual(fieldNames(parseJson('{"id":1,"a":{"b c":2,"d":[1]},"e":{}}')!, "value"), ["value.id", 'value.a["b c"]', "value.a.d"]);
  assert.deepEqual(fieldNames(parseJson("5")!, "value"), []);
  assert.deepEqual(splitFields('value.id,headers["a,b"],key'), ["value.id", 'headers["a,b"]', "key"]);
  assert.deepEqual(splitFields(""), []);
});
