import assert from "node:assert/strict";
import { test } from "node:test";
import { looksLikeFilter, suggestFilter } from "./looksLikeFilter.ts";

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

test("a comparison without value. gets a suggestion", () => {
  assert.equal(suggestFilter("total > 290"), "value.total > 290");
  assert.equal(suggestFilter('customer.country == "DE"'), 'value.customer.country == "DE"');
  assert.equal(suggestFilter('a == "x && b > 1" && key == "k" || (c<=2)'), 'value.a == "x && b > 1" && key == "k" || (value.c<=2)');
  for (const text of ["order-4711", "a=b", "5 > 3", "<item>", "value.total > 290", "the total > 5"])
    assert.equal(suggestFilter(text), undefined);
});
