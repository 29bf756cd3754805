import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeSegment, encodePercent } from "./url.ts";

test("a name survives the router's decoding and a change of the query", () => {
  for (const name of ["orders", "50%", "50%/a", "a%20b", "é 100%", ";/?:@&=+$,#"]) {
    const routed = decodeURI(encodeURIComponent(name));
    assert.equal(decodeSegment(routed), name);
    assert.equal(decodeSegment(decodeURI(encodePercent(routed))), name);
  }
});
