import assert from "node:assert/strict";
import { test } from "node:test";
import { suggestFilter } from "./suggestFilter.ts";

test("a comparison without value. gets a suggestion", () => {
  assert.equal(suggestFilter("total > 290"), "value.total > 290");
  assert.equal(suggestFilter("topic-größe > 2"), "value.topic-größe > 2");
  assert.equal(suggestFilter('customer.country == "DE"'), 'value.customer.country == "DE"');
  assert.equal(suggestFilter('a == "x && b > 1" && key == "k" || (c<=2)'), 'value.a == "x && b > 1" && key == "k" || (value.c<=2)');
  for (const text of ["order-4711", "a=b", "5 > 3", "<item>", "value.total > 290", "the total > 5"])
    assert.equal(suggestFilter(text), undefined);
});
