import { Graph, layout } from "@dagrejs/dagre";
import { useMemo } from "react";
import { Link } from "wouter";
import { rate } from "../../lib/format.ts";
import { Icon } from "../../parts/Icon.tsx";
import { shorten } from "../groups/topologyLayout.ts";
import css from "./Graph.module.css";
import type { Edge, Node } from "./graph.ts";

// Widths and heights are in pixels.
const nodeHeight = 48;
const labelWidth = 44;
const maxCharacters = 28;
/** Estimates the width of a node from the length of its name. */
const widthOf = (node: Node) => Math.max(132, 48 + 7.5 * Math.min(node.name.length, maxCharacters));
/** The diagram shrinks to this scale to fit the page, and then scrolls. */
const minScale = 0.72;

function layOut(nodes: Node[], edges: Edge[]) {
  const graph = new Graph({ multigraph: true }).setGraph({ rankdir: "LR", nodesep: 20, ranksep: 48, marginx: 16, marginy: 24 });
  for (const node of nodes) graph.setNode(node.id, { width: widthOf(node), height: nodeHeight });
  for (const edge of edges) graph.setEdge(edge.from.id, edge.to.id, { width: labelWidth, height: 20, labelpos: "c" }, edge.id);

  layout(graph);
  return graph;
}

/** Joins points with curves that leave and arrive horizontally. */
function curve(points: { x: number; y: number }[]): string {
  const segments = points.map((point, i) => {
    const before = points[i - 1];
    return before
      ? `C${(before.x + point.x) / 2} ${before.y} ${(before.x + point.x) / 2} ${point.y} ${point.x} ${point.y}`
      : `M${point.x} ${point.y}`;
  });
  return segments.join("");
}

/** Scrolls an element into view. As a ref, it runs when a node becomes the selected one. */
const reveal = (element: Element | null) => void element?.scrollIntoView({ block: "nearest", inline: "nearest" });

function iconOf(node: Node) {
  const [problem] = node.problems;
  if (problem) return problem.level === "bad" ? "bad" : "warn";
  return node.kind === "topic" ? "topics" : "terminal";
}

interface Props {
  nodes: Node[];
  edges: Edge[];
  selected?: Node;
  /** The nodes to emphasize. The others fade. */
  related?: Set<Node>;
  /** Returns the URL that selects a node, or none. */
  hrefOf: (node?: Node) => string;
}

/** Draws applications and topics so that records flow from left to right. */
export function FlowDiagram({ nodes, edges, selected, related, hrefOf }: Props) {
  // The layout depends only on what is connected, so that nothing moves when rates or problems change.
  const byId = <T extends { id: string }>(all: T[]) => [...all].sort((a, b) => a.id.localeCompare(b.id));
  const shape = JSON.stringify(byId([...nodes, ...edges]).map((part) => part.id));
  const graph = useMemo(() => layOut(byId(nodes), byId(edges)), [shape]);

  const { width: fullWidth = 0, height: fullHeight = 0 } = graph.graph();
  const size = { minWidth: fullWidth * minScale, maxWidth: fullWidth, minHeight: fullHeight * minScale };
  const faded = (...ends: Node[]) => related && ends.some((node) => !related.has(node));
  // The order of the links in the document is their tab order.
  const inReadingOrder = nodes.map((node) => ({ node, at: graph.node(node.id) })).sort((a, b) => a.at.x - b.at.x || a.at.y - b.at.y);

  return (
    <section className={css.canvas} aria-label="Data flow graph">
      <svg viewBox={`0 0 ${fullWidth} ${fullHeight}`} style={size} role="group">
        <marker id="flow-arrow" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="5" markerHeight="5" orient="auto">
          <path d="M0 0L8 4L0 8z" className={css.arrow} />
        </marker>
        {edges.map(({ id, from, to, link, problem }) => {
          const { x, y, points } = graph.edge(from.id, to.id, id);

          const [start, end] = [graph.node(from.id), graph.node(to.id)];
          const side = Math.sign(end.x - start.x); // an edge that closes a cycle runs from right to left
          const ends = [
            { x: start.x + (side * start.width) / 2, y: start.y },
            { x: end.x - (side * end.width) / 2, y: end.y },
          ];

          // The edge is level below its label, so that it does not cross the text.
          const level = [-side, side].map((direction) => ({ x: x + (direction * labelWidth) / 2, y }));
          const bends = points.slice(1, -1).flatMap((p: { x: number }) => (p.x === x ? level : [p]));

          return (
            <g key={id} className={css.edge} data-level={problem?.level} data-idle={link.records === 0} data-faded={faded(from, to)}>
              <path d={curve([ends[0], ...bends, ends[1]])} markerEnd="url(#flow-arrow)" />
              <text x={x} y={y - 6}>
                {link.partial && "≥ "}
                {rate(link.records)}
              </text>
            </g>
          );
        })}
        {inReadingOrder.map(({ node, at }) => {
          const [problem] = node.problems;
          const detail = problem?.brief ?? node.detail;
          return (
            <Link
              key={node.id}
              href={hrefOf(node === selected ? undefined : node)}
              aria-current={node === selected}
              ref={node === selected ? reveal : undefined}
              className={`${css.node} ${css[node.kind]}`}
              data-level={problem?.level}
              data-faded={faded(node)}
            >
              <title>{`${node.name}, ${detail}`}</title>
              <g transform={`translate(${at.x - at.width / 2 + 12} ${at.y - nodeHeight / 2 + 9})`}>
                <rect x={-12} y={-9} width={at.width} height={nodeHeight} />
                <Icon name={iconOf(node)} />
                <text x={22} y={13} className={css.name}>
                  {shorten(node.name, maxCharacters)}
                </text>
                <text y={30} className={css.detail}>
                  {shorten(detail, Math.floor((at.width - 16) / 6.4))}
                </text>
              </g>
            </Link>
          );
        })}
      </svg>
    </section>
  );
}
