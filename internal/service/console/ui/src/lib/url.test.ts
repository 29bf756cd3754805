import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeSegment, encodePercent, tidyPath } from "./url.ts";

test("a name survives the router's decoding and a change of the query", () => {
  for (const name of ["orders", "50%", "50%/a", "a%20b", "é 100%", ";/?:@&=+$,#"]) {
    const routed = decodeURI(encodeURIComponent(name));
    assert.equal(decodeSegment(routed), name);
    assert.equal(decodeSegment(decodeURI(encodePercent(routed))), name);
  }
});

test("trailing and repeated slashes are removed, but not those of a name", () => {
  assert.equal(tidyPath("/clusters/a/", ""), "/clusters/a");
  assert.equal(tidyPath("//clusters//a/groups/b%2F//", ""), "/clusters/a/groups/b%2F");
  assert.equal(tidyPath("/", ""), "/");
  assert.equal(tidyPath("/ui", "/ui"), "/ui/");
  assert.equal(tidyPath("/ui/clusters/", "/ui"), "/ui/clusters");
});
