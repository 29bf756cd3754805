import { Link } from "wouter";
import type { DataFlow } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { useQuery } from "../../lib/url.ts";
import { Facts } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { useLiveness } from "../../shell/Health.tsx";
import { FlowDiagram } from "./FlowDiagram.tsx";
import css from "./Graph.module.css";
import { buildGraph, defaultClientIds, lineage, matches, type Node, reach, visiblePart } from "./graph.ts";

/** Shows the graph, or the part of it around the selected node or the search results, and says what is left out. */
export default function FlowGraph({ flow, search }: { flow: DataFlow; search: string }) {
  const { id } = useCluster();
  const [query] = useQuery();

  const all = buildGraph(flow, useLiveness().verdict?.findings ?? []);
  const selected = all.find((node) => node.id === query.get("node"));
  const hrefOf = (node?: Node) =>
    `${to.cluster(id, "data-flow")}?${new URLSearchParams({ ...Object.fromEntries(query), node: node?.id ?? "" })}`;

  const found = all.filter((node) => matches(node, search));
  const related = selected && new Set(lineage(selected));
  // Nodes with problems come first, so that they are the last to be left out.
  const problemsFirst = found.sort((a, b) => Math.sign(b.problems.length) - Math.sign(a.problems.length));
  let part = visiblePart(problemsFirst);
  // The diagram changes for a selection only if it lacks some of that node's lineage.
  if (selected && lineage(selected).some((node) => !part.nodes.includes(node))) part = visiblePart([selected]);

  const omittedGroups = flow.topics.reduce((sum, t) => sum + t.omittedGroups, 0);
  const omissions = [
    part.nodes.length < all.length &&
      `Showing ${part.nodes.length} of ${count(all.length)} topics and applications. Search or select one to see those around it.`,
    flow.matched > flow.topics.length && `Only the list has the other ${plural(flow.matched - flow.topics.length, "topic")} in use.`,
    omittedGroups > 0 && `Some topics have too many groups: only their own pages list the other ${count(omittedGroups)}.`,
  ];
  const unnamed = defaultClientIds(part.edges);

  return (
    <>
      {unnamed.length > 0 && (
        <Note level="info">
          Some clients have a default ID, such as <code>{unnamed[0] || '""'}</code>, so the graph cannot tell which application they belong
          to. Set <code>client.id</code> to the application's name in both its producers and its consumers.
        </Note>
      )}
      <p className={`muted ${css.omissions}`} role="status">
        {omissions.filter(Boolean).join(" ")}
      </p>
      {part.nodes.length > 0 && <FlowDiagram {...part} selected={selected} related={related} hrefOf={hrefOf} />}
      {selected && <Selection node={selected} hrefOf={hrefOf} />}
      <p className={css.legend}>
        Arrows show records per second. The graph needs client IDs: it recognizes an application by the <code>client.id</code> of its
        producers and consumers. <Link href={to.cluster(id, "docs/use/console#data-flow")}>How clients are grouped</Link>
      </p>
    </>
  );
}

const maxListed = 20;

function Selection({ node, hrefOf }: { node: Node; hrefOf: (node?: Node) => string }) {
  const { id } = useCluster();

  const list = <T,>(items: Iterable<T>, show: (item: T) => React.ReactNode) => {
    const unique = [...new Set(items)];
    const listed = unique.slice(0, maxListed).map((item, i) => <span key={i}>{show(item)}</span>);
    return (
      <div className={css.items}>
        {unique.length === 0 ? "none" : listed}
        {unique.length > maxListed && `and ${count(unique.length - maxListed)} more`}
      </div>
    );
  };
  const link = (other: Node) => <Link href={hrefOf(other)}>{other.name}</Link>;

  const groups = node.edges.flatMap((e) => e.link.group ?? []);
  const clients = node.edges.flatMap((e) => e.link.clientIds);

  return (
    <section className={css.selection} aria-label="Selection">
      <div className="row">
        <h2 className="grow">{node.kind === "topic" ? <Link href={to.topic(id, node.name, "flow")}>{node.name}</Link> : node.name}</h2>
        <Link href={hrefOf()}>Clear selection</Link>
      </div>
      {node.problems.map((problem) => (
        <Note key={problem.brief} level={problem.level}>
          {problem.sentence ?? problem.brief}
        </Note>
      ))}
      <Facts
        facts={[
          ["Upstream", list(reach(node, "from").keys(), link)],
          ["Downstream", list(reach(node, "to").keys(), link)],
          ["Groups", list(groups, (group) => <Link href={to.group(id, group)}>{group}</Link>)],
          ["Client IDs", list(clients, String)],
        ]}
      />
    </section>
  );
}
