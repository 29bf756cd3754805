import assert from "node:assert/strict";
import { test } from "node:test";
import type { Finding, FlowLink, TopicFlow } from "../../api/types.ts";
import { buildGraph, limits, matches, reach, visiblePart } from "./graph.ts";

const link = (application: string, topic: string, writes: boolean, more = {}) =>
  ({ application, topic, writes, clientIds: [], records: 1, trend: "steady", ...more }) as FlowLink;

function graphOf(links: FlowLink[], findings: Partial<Finding>[] = []) {
  const topics = [...new Set(links.map((l) => l.topic))].map((name) => ({ topic: { name, in: 1 } }) as TopicFlow);
  const all = buildGraph({ topics, links }, findings as Finding[]);
  return { all, node: (id: string) => all.find((n) => n.id === id)! };
}

const names = (nodes: Iterable<{ name: string }>) => [...nodes].map((n) => n.name).join(" ");

test("upstream and downstream follow the records through a cycle, and exclude siblings", () => {
  const { node } = graphOf([
    link("checkout", "orders", true),
    link("billing", "orders", false),
    link("audit", "orders", false),
    link("billing", "retry", true),
    link("billing", "retry", false),
    link("billing", "invoices", true),
  ]);
  assert.equal(names(reach(node("app:billing"), "from").keys()), "orders retry checkout");
  assert.equal(names(reach(node("app:billing"), "to").keys()), "retry invoices");
});

test("the problem of a group marks its application, not its topic", () => {
  const finding: Partial<Finding> = { status: "warning", brief: "Group late", group: "g", topic: "orders", affects: [] };
  const { node } = graphOf([link("billing", "orders", false, { group: "g", lag: "1200", trend: "growing" })], [finding]);
  const briefs = node("app:billing").problems.map((p) => `${p.level} ${p.brief}`);
  assert.deepEqual(briefs, ["warning Group late"]);
  assert.deepEqual(node("topic:orders").problems, []);
});

test("clients without an application do not connect topics", () => {
  const client = { clientId: "rdkafka", host: "10.0.0.1" };
  const { node } = graphOf([link("", "a", false, { client }), link("", "b", true, { client })]);
  assert.equal(names(reach(node("topic:a"), "to").keys()), "rdkafka");
});

test("of 1,000 topics, the neighborhood of a search result is drawn", () => {
  const { all } = graphOf(Array.from({ length: 1000 }, (_, i) => [link(`a${i}`, `t${i}`, true), link(`a${i + 1}`, `t${i}`, false)]).flat());
  const part = visiblePart(all.filter((n) => matches(n, "T777")));
  assert.equal(part.nodes.length, limits.nodes);
  assert.equal(names(part.nodes.slice(0, 3)), "t777 a777 a778");
  assert.ok(part.edges.every((e) => part.nodes.includes(e.from) && part.nodes.includes(e.to)));
});
