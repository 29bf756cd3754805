import type { DataFlow, Finding, FlowLink } from "../../api/types.ts";
import { plural, rate } from "../../lib/format.ts";

export interface Problem {
  level: "warning" | "bad";
  brief: string;
  sentence?: string;
}

/** A topic or an application. Its ID appears in the URL. */
export interface Node {
  id: string;
  name: string;
  kind: "topic" | "application";
  detail: string;
  /** The most severe comes first. */
  problems: Problem[];
  edges: Edge[];
}

export interface Edge {
  id: string;
  from: Node;
  to: Node;
  link: FlowLink;
  problem?: Problem;
}

/** The most nodes and edges that are drawn. More are unreadable, and take seconds to lay out. */
export const limits = { nodes: 60, edges: 150 };

/** Labels that fit into a node, by the code of a finding. */
const labels: Record<string, string> = {
  group_late: "late",
  group_late_without_members: "late, no members",
  group_blocked: "blocked",
  queue_retention_short: "short retention",
  queue_records_dropped: "drops records",
  queue_dead_letters_waiting: "dead letters wait",
  queue_dead_letters: "dead letters",
  queue_attempts_used: "key keeps failing",
  queue_key_backlog: "key backlog",
  queue_window_full: "window full",
  queue_keys_unreadable: "unreadable keys",
  table_blocked: "table blocked",
  table_behind: "table behind",
};
const rereading = "It fetches over five times what is written: it reads records repeatedly, or catches up without committing offsets.";

function problemsOf(findings: Finding[], kind: "topic" | "group", name?: string): Problem[] {
  return findings.flatMap((finding) => {
    const concerned = name && (finding[kind] === name || finding.affects.some((a) => a.kind === kind && a.name === name));
    // A finding about a group names its topic, but the topic is not at fault.
    const aboutItsGroup = kind === "topic" && finding.group;
    if (!concerned || aboutItsGroup) return [];
    if (finding.status !== "warning" && finding.status !== "bad") return [];
    return { level: finding.status, brief: labels[finding.code] ?? finding.brief ?? finding.code, sentence: finding.sentence };
  });
}

function linkProblem(link: FlowLink): Problem | undefined {
  return link.rereading ? { level: "warning", brief: "may be re-reading", sentence: rereading } : undefined;
}

/** Returns a new node for the application of a link or, if it has none, for its only client. */
function application(link: FlowLink): Node {
  const node = { kind: "application" as const, problems: [], edges: [] };
  const client = link.client;
  if (!client) return { ...node, id: `app:${link.application}`, name: link.application, detail: "application" };

  const id = ["client", link.topic, link.writes, client.clientId, client.host, client.principal, client.library, client.combined].join(":");
  return { ...node, id, name: client.combined ? "Other clients" : client.clientId || "No client ID", detail: client.host ?? "combined" };
}

/** Connects the topics and applications, and marks their problems. */
export function buildGraph(flow: Pick<DataFlow, "topics" | "links">, findings: Finding[]): Node[] {
  const nodes = new Map<string, Node>();

  for (const { topic, written } of flow.topics) {
    const problems = problemsOf(findings, "topic", topic.name);
    if (topic.offline > 0) problems.unshift({ level: "bad", brief: `${plural(topic.offline, "partition")} offline` });
    else if (topic.underReplicated > 0) problems.unshift({ level: "warning", brief: "under-replicated" });
    const id = `topic:${topic.name}`;
    const detail = written?.records ? "topic" : `topic, ${rate(topic.in)}`;
    nodes.set(id, { id, name: topic.name, kind: "topic", detail, problems, edges: [] });
  }

  for (const link of flow.links) {
    const created = application(link);
    const app = nodes.get(created.id) ?? created;
    const topic = nodes.get(`topic:${link.topic}`)!;

    const [from, to] = link.writes ? [app, topic] : [topic, app];
    const edge = { id: [from.id, to.id, link.group].join(" "), from, to, link, problem: linkProblem(link) };

    nodes.set(app.id, app);
    app.edges.push(edge);
    topic.edges.push(edge);

    for (const problem of [...problemsOf(findings, "group", link.group), ...(edge.problem ? [edge.problem] : [])])
      if (!app.problems.some((p) => p.brief === problem.brief)) app.problems.push(problem);
  }

  for (const node of nodes.values()) node.problems.sort((a, b) => Number(b.level === "bad") - Number(a.level === "bad"));
  return [...nodes.values()];
}

/** Returns the client IDs that name no application, because a library or a tool chose them. */
export const defaultClientIds = (edges: Edge[]) =>
  edges.flatMap(({ link: { client } }) => (client && !client.combined ? [client.clientId] : []));

/** Returns the nodes that records come from or go to, nearest first, with their distances. The start itself is left out. */
export function reach(start: Node, towards: "from" | "to"): Map<Node, number> {
  const distances = new Map([[start, 0]]);
  // The search is breadth-first: a Map's iterator also visits the entries that are added during the loop.
  for (const [node, distance] of distances)
    for (const edge of node.edges) if (!distances.has(edge[towards])) distances.set(edge[towards], distance + 1);
  distances.delete(start);
  return distances;
}

/** Returns a node and everything upstream and downstream of it, nearest first. */
export function lineage(node: Node): Node[] {
  const related = [...reach(node, "from"), ...reach(node, "to")].sort((a, b) => a[1] - b[1]);
  return [...new Set([node, ...related.map(([other]) => other)])];
}

/** Returns whether a node's name, or one of an application's group or client IDs, contains the text. */
export function matches(node: Node, text: string): boolean {
  const ids = node.kind === "topic" ? [] : node.edges.flatMap(({ link }) => [link.group ?? "", ...link.clientIds]);
  return [node.name, ...ids].some((name) => name.toLowerCase().includes(text.trim().toLowerCase()));
}

/** Selects what to draw: each of the starts in turn with its lineage, as far as the limits allow. */
export function visiblePart(starts: Node[]): { nodes: Node[]; edges: Edge[] } {
  const shown = new Set<Node>();
  const edges = new Set<Edge>();

  for (const start of starts) {
    for (const node of lineage(start)) {
      const added = node.edges.filter((e) => !edges.has(e) && shown.has(e.from === node ? e.to : e.from));
      if (shown.size === limits.nodes || edges.size + added.length > limits.edges) return { nodes: [...shown], edges: [...edges] };
      shown.add(node);
      for (const edge of added) edges.add(edge);
    }
  }
  return { nodes: [...shown], edges: [...edges] };
}
