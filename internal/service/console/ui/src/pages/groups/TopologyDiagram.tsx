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
  const arrowId = useId();
  const marker = `url(#${arrowId})`;

  return (
    <section className={css.scroll} aria-label="Topology diagram" tabIndex={0}>
      <svg
        className={css.diagram}
        viewBox={`0 0 ${layout.width} ${layout.height}`}
        style={{ minWidth: layout.width * minScale, maxWidth: layout.width }}
      >
        <title>Subtopologies in the order in which records flow through them</title>
        <defs>
          <marker id={arrowId} viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
            <path d="M0 0L8 4L0 8z" className={css.arrow} />
          </marker>
        </defs>
        {layout.edges.map((e) => (
          <path key={e.key} d={e.path} className={css.edge} markerEnd={marker} />
        ))}
        {layout.rows.map((row) => (
          <g key={row.subtopology.id}>
            {row.inputs.map((placed) => (
              <g key={placed.topic.name}>
                <TopicNode {...placed} />
                <path
                  d={`M${placed.x + size.topicWidth} ${placed.y + size.topicHeight / 2}H${row.x}`}
                  className={css.edge}
                  markerEnd={marker}
                />
              </g>
            ))}
            <SubtopologyNode row={row} names={names} />
            {row.changelogs.map((placed) => (
              <g key={placed.topic.name}>
                <path
                  d={`M${row.x + size.boxWidth} ${placed.y + size.topicHeight / 2}H${placed.x}`}
                  className={css.edge}
                  markerEnd={marker}
                />
                <TopicNode {...placed} />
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
  const subtopology = row.subtopology;
  const hidden = subtopology.taskCount - row.tasks.length;
  const summary = plural(subtopology.taskCount, "task") + (subtopology.lag === null ? "" : `, lag ${count(subtopology.lag)}`);
  // The baseline of a task's line. Line -1 holds the column headings.
  const lineY = (i: number) => size.boxHead + i * size.taskHeight + 12;

  return (
    // biome-ignore lint/a11y/noInteractiveElementToNoninteractiveRole: g is not interactive
    <g role="img" aria-label={describe(row, summary, names)} transform={`translate(${row.x} ${row.y})`}>
      <rect width={size.boxWidth} height={row.height} rx={6} className={css.box} />
      <text x={column.task} y={21} className={css.heading}>
        Subtopology {shorten(subtopology.id, 24)}
      </text>
      <text x={column.lag} y={21} textAnchor="end" className={css.muted}>
        {summary}
      </text>
      <path d={`M0 31H${size.boxWidth}`} className={css.rule} />
      <text y={lineY(-1) + 1} className={css.muted}>
        <tspan x={column.task}>Task</tspan>
        <tspan x={column.owner}>Owner</tspan>
        <tspan x={column.standbys}>Standbys</tspan>
        <tspan x={column.lag} textAnchor="end">
          Lag
        </tspan>
      </text>
      {row.tasks.map((task, i) => (
        <text key={task.partition} y={lineY(i)} className={css.mono}>
          <title>{describeTask(subtopology, task, names)}</title>
          <tspan x={column.task}>{shorten(taskId(subtopology, task), 8)}</tspan>
          <tspan x={column.owner} className={task.owner === null ? css.unassigned : undefined}>
            {task.owner === null ? "unassigned" : shorten(names[task.owner] ?? "", 21)}
          </tspan>
          <tspan x={column.standbys}>{standbysText(task, names)}</tspan>
          <tspan x={column.lag} textAnchor="end">
            {count(task.lag)}
          </tspan>
        </text>
      ))}
      {(hidden > 0 || subtopology.taskCount === 0) && (
        <text x={column.task} y={lineY(row.tasks.length)} className={css.muted}>
          {hidden > 0 ? plural(hidden, "more task") : "No tasks until the input topics exist"}
        </text>
      )}
    </g>
  );
}

/** Formats a task ID as Kafka Streams does in its logs. */
export const taskId = (s: Subtopology, t: StreamsTask) => `${s.id}_${t.partition}`;

function standbysText(task: StreamsTask, names: string[]): string {
  const [first] = task.standbys;
  if (!first) return "–";
  const more = task.standbys.length > 1 ? ` +${task.standbys.length - 1}` : "";
  return shorten(names[first.member] ?? "", 21 - more.length) + more;
}

function describeTask(subtopology: Subtopology, task: StreamsTask, names: string[]): string {
  return [
    `Task ${taskId(subtopology, task)}: ${task.owner === null ? "unassigned" : `owner ${names[task.owner]}`}`,
    ...task.standbys.map((standby) => `standby ${names[standby.member]}`),
    ...(task.lag === null ? [] : [`lag ${count(task.lag)}`]),
  ].join(", ");
}

/** Returns the text alternative of a subtopology's box and edges. */
function describe(row: Row, summary: string, names: string[]): string {
  const subtopology = row.subtopology;
  const inputs = subtopology.inputs.map((t) => t.name);
  const changelogs = subtopology.changelogs.map((t) => t.name);
  const list = (verb: string, topics: string[]) => (topics.length > 0 ? [`${verb} ${topics.join(", ")}`] : []);
  return [
    `Subtopology ${subtopology.id}: ${summary}`,
    ...list("Reads", inputs),
    ...list("Writes to", subtopology.writes),
    ...list("Logs state to", changelogs),
    ...row.tasks.map((t) => describeTask(subtopology, t, names)),
  ].join(". ");
}
