import { useId, useMemo } from "react";
import { Link } from "wouter";
import type { StreamsTask, Subtopology } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import css from "./Topology.module.css";
import { layOut, type PlacedTopic, type Row, shorten, size } from "./topologyLayout.ts";

/** The horizontal positions of a task line's columns, relative to its box. */
const column = { task: 12, owner: 72, standbys: 232, lag: size.boxWidth - 12 };

/** The diagram shrinks to this scale to fit the page, and then scrolls. */
const minScale = 0.82;

/** Draws subtopologies with their topics and tasks. names holds the display name of each member. */
export function TopologyDiagram({ subtopologies, names }: { subtopologies: Subtopology[]; names: string[] }) {
  const layout = useMemo(() => layOut(subtopologies), [subtopologies]);
  const arrow = useId();
  const marker = `url(#${arrow})`;

  return (
    <section className={css.scroll} aria-label="Topology diagram" tabIndex={0}>
      <svg
        className={css.diagram}
        viewBox={`0 0 ${layout.width} ${layout.height}`}
        style={{ minWidth: layout.width * minScale, maxWidth: layout.width }}
      >
        <title>Subtopologies in the order in which records flow through them</title>
        <defs>
          <marker id={arrow} viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
            <path d="M0 0L8 4L0 8z" className={css.arrow} />
          </marker>
        </defs>
        {layout.edges.map((e) => (
          <path key={e.key} d={e.path} className={css.edge} markerEnd={marker} />
        ))}
        {layout.rows.map((row) => (
          <g key={row.subtopology.id}>
            {row.inputs.map((t) => (
              <g key={t.topic.name}>
                <TopicNode {...t} />
                <path d={`M${t.x + size.topicWidth} ${t.y + size.topicHeight / 2}H${row.x}`} className={css.edge} markerEnd={marker} />
              </g>
            ))}
            <SubtopologyNode row={row} names={names} />
            {row.changelogs.map((t) => (
              <g key={t.topic.name}>
                <path d={`M${row.x + size.boxWidth} ${t.y + size.topicHeight / 2}H${t.x}`} className={css.edge} markerEnd={marker} />
                <TopicNode {...t} />
              </g>
            ))}
          </g>
        ))}
      </svg>
    </section>
  );
}

function TopicNode({ topic, x, y }: PlacedTopic) {
  const { id } = useCluster();
  const exists = topic.partitions > 0;
  const detail = `${topic.role} topic, ${exists ? plural(topic.partitions, "partition") : "missing"}`;
  return (
    <Link href={to.topic(id, topic.name)} className={exists ? css[topic.role] : css.missing}>
      <title>{`${topic.name}, ${detail}`}</title>
      <rect x={x} y={y} width={size.topicWidth} height={size.topicHeight} rx={6} className={css.topic} />
      <text x={x + 10} y={y + 17} className={css.mono}>
        {shorten(topic.name, 30)}
      </text>
      <text x={x + 10} y={y + 32} className={css.muted}>
        {detail}
      </text>
    </Link>
  );
}

function SubtopologyNode({ row, names }: { row: Row; names: string[] }) {
  const s = row.subtopology;
  const hidden = s.taskCount - row.tasks.length;
  const summary = plural(s.taskCount, "task") + (s.lag === null ? "" : `, lag ${count(s.lag)}`);
  // The baseline of a task's line. Line -1 holds the column headings.
  const line = (i: number) => size.boxHead + i * size.taskHeight + 12;

  return (
    // biome-ignore lint/a11y/noInteractiveElementToNoninteractiveRole: g is not interactive
    <g role="img" aria-label={describe(row, summary, names)} transform={`translate(${row.x} ${row.y})`}>
      <rect width={size.boxWidth} height={row.height} rx={6} className={css.box} />
      <text x={column.task} y={21} className={css.heading}>
        Subtopology {shorten(s.id, 24)}
      </text>
      <text x={column.lag} y={21} textAnchor="end" className={css.muted}>
        {summary}
      </text>
      <path d={`M0 31H${size.boxWidth}`} className={css.rule} />
      <text y={line(-1) + 1} className={css.muted}>
        <tspan x={column.task}>Task</tspan>
        <tspan x={column.owner}>Owner</tspan>
        <tspan x={column.standbys}>Standbys</tspan>
        <tspan x={column.lag} textAnchor="end">
          Lag
        </tspan>
      </text>
      {row.tasks.map((t, i) => (
        <text key={t.partition} y={line(i)} className={css.mono}>
          <title>{describeTask(s, t, names)}</title>
          <tspan x={column.task}>{shorten(taskId(s, t), 8)}</tspan>
          <tspan x={column.owner} className={t.owner === null ? css.unassigned : undefined}>
            {t.owner === null ? "unassigned" : shorten(names[t.owner] ?? "", 21)}
          </tspan>
          <tspan x={column.standbys}>{standbysText(t, names)}</tspan>
          <tspan x={column.lag} textAnchor="end">
            {count(t.lag)}
          </tspan>
        </text>
      ))}
      {(hidden > 0 || s.taskCount === 0) && (
        <text x={column.task} y={line(row.tasks.length)} className={css.muted}>
          {hidden > 0 ? plural(hidden, "more task") : "No tasks until the input topics exist"}
        </text>
      )}
    </g>
  );
}

/** Formats a task ID as Kafka Streams does in its logs. */
export const taskId = (s: Subtopology, t: StreamsTask) => `${s.id}_${t.partition}`;

function standbysText(t: StreamsTask, names: string[]): string {
  const [first] = t.standbys;
  if (!first) return "–";
  const more = t.standbys.length > 1 ? ` +${t.standbys.length - 1}` : "";
  return shorten(names[first.member] ?? "", 21 - more.length) + more;
}

function describeTask(s: Subtopology, t: StreamsTask, names: string[]): string {
  return [
    `Task ${taskId(s, t)}: ${t.owner === null ? "unassigned" : `owner ${names[t.owner]}`}`,
    ...t.standbys.map((standby) => `standby ${names[standby.member]}`),
    ...(t.lag === null ? [] : [`lag ${count(t.lag)}`]),
  ].join(", ");
}

/** Returns the text alternative of a subtopology's box and edges. */
function describe(row: Row, summary: string, names: string[]): string {
  const s = row.subtopology;
  const list = (verb: string, topics: string[]) => (topics.length > 0 ? [`${verb} ${topics.join(", ")}`] : []);
  return [
    `Subtopology ${s.id}: ${summary}`,
    ...list(
      "Reads",
      s.inputs.map((t) => t.name),
    ),
    ...list("Writes to", s.writes),
    ...list(
      "Logs state to",
      s.changelogs.map((t) => t.name),
    ),
    ...row.tasks.map((t) => describeTask(s, t, names)),
  ].join(". ");
}
