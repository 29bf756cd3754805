import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeSegment, seg } from "./segment.ts";
import { tidyPath } from "./url.ts";

test("a name survives the browser's resolution of its URL", () => {
  for (const name of ["orders", "50%", "a/b", "a%2Fb", "%2E", ".", "..", ",.", "...", "a\\b ", "é 100%", ";/?:@&=+$,#"]) {
    const [, , segment = ""] = new URL(`http://localhost/groups/${seg(name)}/tab`).pathname.split("/");
    assert.equal(decodeSegment(segment), name);
  }
  assert.equal(decodeSegment("50%"), "50%");
});

test("trailing and repeated slashes are removed, but not those of a name", () => {
  assert.equal(tidyPath("/clusters/a/", ""), "/clusters/a");
  assert.equal(tidyPath("//clusters//a/groups/b%2F//", ""), "/clusters/a/groups/b%2F");
  assert.equal(tidyPath("/", ""), "/");
  assert.equal(tidyPath("/ui", "/ui"), "/ui/");
  assert.equal(tidyPath("/ui/clusters/", "/ui"), "/ui/clusters");
});
