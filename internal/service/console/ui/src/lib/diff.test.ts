import assert from "node:assert/strict";
import { test } from "node:test";
import { collapse, diffLines, isChanged } from "./diff.ts";

const signs = (before: string, after: string) =>
  diffLines(before, after).map((l) => (l.before === undefined ? "+" : l.after === undefined ? "-" : " ") + l.text);

test("a diff keeps the common lines", () => {
  assert.deepEqual(signs("a\nb\nc\nd", "a\nx\nc\nd\ne"), [" a", "-b", "+x", " c", " d", "+e"]);
  assert.deepEqual(signs("a", "a"), [" a"]);
});

test("a comma before a new line is not a change", () => {
  assert.deepEqual(signs("[\n1\n]", "[\n1,\n2\n]"), [" [", " 1,", "+2", " ]"]);
});

test("both texts can be recovered from a diff, even from one that is too large to minimize", () => {
  for (const n of [30, 3000]) {
    const text = (step: number) => Array.from({ length: n }, (_, i) => String((i * step) % 11)).join("\n");
    const lines = diffLines(text(3), text(7));
    const side = (name: "before" | "after") => lines.flatMap((l) => (l[name] ? [l.text] : [])).join("\n");
    assert.equal(side("before"), text(3));
    assert.equal(side("after"), text(7));
  }
});

test("long unchanged runs are collapsed", () => {
  const before = Array.from({ length: 30 }, (_, i) => `line ${i}`).join("\n");
  const shown = collapse(diffLines(before, before.replace("line 15", "other")), 2);
  assert.deepEqual(
    shown.map((l) => (typeof l === "number" ? l : isChanged(l))),
    [13, false, false, true, true, false, false, 12],
  );
});
