import assert from "node:assert/strict";
import { test } from "node:test";
import type { Subtopology } from "../../api/types.ts";
import { inFlowOrder, layOut, memberName, shorten, tasksToDraw } from "./topologyLayout.ts";

function subtopology(id: string, inputs: string[], writes: string[] = [], taskCount = 2): Subtopology {
  return {
    id,
    inputs: inputs.map((name) => ({ name, role: "repartition", partitions: taskCount })),
    writes,
    changelogs: [],
    taskCount,
    tasks: Array.from({ length: taskCount }, (_, partition) => ({ partition, owner: 0, standbys: [], lag: String(partition) })),
    lag: null,
  };
}

const ids = (list: Subtopology[]) => list.map((s) => s.id).join(" ");

test("a subtopology follows all subtopologies that write its inputs", () => {
  const join = [subtopology("0", ["a", "b"]), subtopology("1", ["x"], ["a"]), subtopology("2", ["y"], ["b"]), subtopology("3", ["z"])];
  assert.equal(ids(inFlowOrder(join)), "1 2 0 3");
});

test("a cycle keeps every subtopology and edge", () => {
  const layout = layOut([subtopology("0", ["a"], ["b"]), subtopology("1", ["b", "c"], ["a", "c"])]);
  assert.equal(ids(layout.rows.map((r) => r.subtopology)), "0 1");
  assert.equal(layout.edges.length, 3);
});

test("the width of a large topology is bounded, and its rows do not overlap", () => {
  const topics = Array.from({ length: 500 }, (_, i) => `t${i}`);
  const layout = layOut([subtopology("root", ["in"], topics), ...topics.map((t) => subtopology(t, [t], [], 40))]);
  assert.ok(layout.width < 1000, `width ${layout.width}`);
  assert.equal(layout.edges.length, 500);
  assert.ok(layout.rows.every((row, i) => row.y + row.height < (layout.rows[i + 1]?.y ?? layout.height)));
});

test("of many tasks, those without an owner and those with the most lag are drawn", () => {
  const s = subtopology("0", ["in"], [], 20);
  s.tasks[1] = { partition: 1, owner: null, standbys: [], lag: null };
  assert.deepEqual(
    tasksToDraw(s).map((t) => t.partition),
    [1, 14, 15, 16, 17, 18, 19],
  );
});

test("names are shortened", () => {
  const clientId = "bank-3f2a9c1e-0b1c-4d5e-8f90-123456789abc-StreamThread-2-consumer";
  assert.equal(memberName({ id: "m", clientId, host: "", process: "" }), "bank-3f2a9c1e #2");
  assert.equal(shorten("abcdefghijklmnop", 10), "abc…klmnop");
});
