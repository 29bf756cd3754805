import assert from "node:assert/strict";
import { test } from "node:test";
import { looksLikeFilter } from "./looksLikeFilter.ts";

test("expressions are distinguished from text", () => {
  for (const text of [
    'key == "a"',
    "value.a.b > 5",
    'headers["x y"] == "1"',
    "!(partition in [1,2])",
    "has(value.error)",
    "size(value) > 3",
    'value contains "x"',
    "key ==",
    '"some text" && partition == 1',
    "value.items[0].price >= 1 && true",
  ])
    assert.equal(looksLikeFilter(text), true, text);
  for (const text of [
    "order-4711",
    "key",
    "the key is lost",
    "value",
    "has it",
    "keys == 1",
    '{"id":5}',
    "topic of the day",
    "5 > 3",
    '"quoted"',
  ])
    assert.equal(looksLikeFilter(text), false, text);
});
