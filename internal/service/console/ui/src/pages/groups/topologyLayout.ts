import type { StreamsTask, Subtopology, TopologyMember, TopologyTopic } from "../../api/types.ts";

/** Dimensions of the diagram, in pixels. */
export const size = {
  topicWidth: 232,
  topicHeight: 40,
  topicGap: 8,
  boxWidth: 480,
  boxHead: 54,
  taskHeight: 20,
  columnGap: 32,
  rowGap: 32,
  lane: 10,
  margin: 8,
};

/** The maximum number of task lines in a subtopology's box. */
const maxLines = 8;
/** The maximum number of lanes for repartition edges. Further edges share lanes. */
const maxLanes = 12;

export interface PlacedTopic {
  topic: TopologyTopic;
  x: number;
  y: number;
}

/** A subtopology with its inputs on the left and its changelogs on the right. */
export interface Row {
  subtopology: Subtopology;
  x: number;
  y: number;
  height: number;
  tasks: StreamsTask[];
  inputs: PlacedTopic[];
  changelogs: PlacedTopic[];
}

/** An SVG path from a subtopology to a repartition topic that it writes to. */
export interface Edge {
  key: string;
  path: string;
}

export interface Layout {
  width: number;
  height: number;
  rows: Row[];
  edges: Edge[];
}

/** Orders subtopologies depth-first, so that each one follows the subtopologies that write its inputs. Cycles are allowed. */
export function inFlowOrder(subtopologies: Subtopology[]): Subtopology[] {
  const readers = new Map(subtopologies.flatMap((s) => s.inputs.map((t) => [t.name, s] as const)));
  const readersOf = (s: Subtopology) => s.writes.flatMap((topic) => readers.get(topic) ?? []).filter((reader) => reader !== s);

  const writersLeft = new Map<Subtopology, number>();
  for (const reader of subtopologies.flatMap(readersOf)) writersLeft.set(reader, (writersLeft.get(reader) ?? 0) + 1);

  const ordered = new Set<Subtopology>();
  // A reader is placed once all of its writers are. That never happens in a cycle, so the rest are tried as roots afterwards.
  for (const root of [...subtopologies.filter((s) => !writersLeft.has(s)), ...subtopologies]) {
    const stack = [root];
    for (let subtopology = stack.pop(); subtopology; subtopology = stack.pop()) {
      if (ordered.has(subtopology)) continue;
      ordered.add(subtopology);
      // Reversed, so that the first reader is popped first.
      for (const reader of readersOf(subtopology).reverse()) {
        const remaining = (writersLeft.get(reader) ?? 0) - 1;
        writersLeft.set(reader, remaining);
        if (remaining === 0) stack.push(reader);
      }
    }
  }
  return [...ordered];
}

/** Returns the tasks to draw. If there are too many, it prefers those without an owner, and then those with the most lag. */
export function tasksToDraw(subtopology: Subtopology): StreamsTask[] {
  if (subtopology.tasks.length === subtopology.taskCount && subtopology.taskCount <= maxLines) return subtopology.tasks;
  // One line is left for the number of tasks that are not drawn.
  return [...subtopology.tasks]
    .sort((a, b) => Number(b.owner === null) - Number(a.owner === null) || Number(b.lag ?? 0) - Number(a.lag ?? 0))
    .slice(0, maxLines - 1)
    .sort((a, b) => a.partition - b.partition);
}

/**
 * Places each subtopology in a row of its own, so the width does not grow with the topology. Edges to repartition topics
 * run through lanes on the left.
 */
export function layOut(subtopologies: Subtopology[]): Layout {
  const ordered = inFlowOrder(subtopologies);
  const { links, lanes } = assignLanes(ordered);

  const inputsX = size.margin + (lanes > 0 ? lanes * size.lane + 12 : 0);
  const boxX = inputsX + size.topicWidth + size.columnGap;
  const changelogsX = boxX + size.boxWidth + size.columnGap;
  const step = size.topicHeight + size.topicGap;

  let bottom = size.margin;
  const rows = ordered.map((subtopology): Row => {
    const y = bottom;
    const tasks = tasksToDraw(subtopology);
    const lines = Math.max(1, tasks.length + Number(tasks.length < subtopology.taskCount));
    const topics = Math.max(subtopology.inputs.length, subtopology.changelogs.length);
    const height = Math.max(size.boxHead + lines * size.taskHeight + 6, topics * step - size.topicGap);
    bottom += height + size.rowGap;

    const column = (list: TopologyTopic[], at: number) => list.map((topic, i) => ({ topic, x: at, y: y + i * step }));
    return {
      subtopology,
      x: boxX,
      y,
      height,
      tasks,
      inputs: column(subtopology.inputs, inputsX),
      changelogs: column(subtopology.changelogs, changelogsX),
    };
  });

  const edges = links.flatMap(({ from, to, input, lane }) => {
    const writer = rows[from];
    const target = rows[to]?.inputs[input];
    if (!writer || !target) return [];

    // An edge drops into the gap below its writer and runs left. It enters its topic from above, or from the left through its lane.
    const turn = `M${boxX + 24} ${writer.y + writer.height}v${size.rowGap / 2 - 4}`;
    const path =
      lane === undefined
        ? `${turn}H${inputsX + size.topicWidth / 2}V${target.y}`
        : `${turn}H${inputsX - 12 - (lane + 1) * size.lane + size.lane / 2}V${target.y + size.topicHeight / 2}H${inputsX}`;
    return { key: `${from}/${to}/${input}`, path };
  });

  const hasChangelogs = ordered.some((s) => s.changelogs.length > 0);
  const width = (hasChangelogs ? changelogsX + size.topicWidth : boxX + size.boxWidth) + size.margin;
  return { width, height: bottom - size.margin, rows, edges };
}

/** A repartition edge between rows. It needs no lane if it leads to the first input of the next row. */
interface Link {
  from: number;
  to: number;
  input: number;
  lane?: number;
}

/** Returns the repartition edges, and how many lanes they need. Edges share a lane if they do not overlap, or if lanes run out. */
function assignLanes(ordered: Subtopology[]): { links: Link[]; lanes: number } {
  const targets = new Map(ordered.flatMap((s, to) => s.inputs.map((t, input) => [t.name, { to, input }] as const)));
  const links = ordered.flatMap((subtopology, from) =>
    subtopology.writes.flatMap((topic): Link[] => {
      const target = targets.get(topic);
      return target ? [{ from, ...target }] : [];
    }),
  );

  // An edge leaves its row at the bottom, which is halfway to the next row.
  const top = (l: Link) => Math.min(l.from + 0.5, l.to);
  const needsLane = (l: Link) => l.to !== l.from + 1 || l.input > 0;
  const busyUntil: number[] = []; // by lane, the last row that its edges reach
  for (const link of links.filter(needsLane).sort((a, b) => top(a) - top(b))) {
    const free = busyUntil.findIndex((end) => end < top(link));
    link.lane = free >= 0 ? free : Math.min(busyUntil.length, maxLanes - 1);
    busyUntil[link.lane] = Math.max(busyUntil[link.lane] ?? 0, link.from + 0.5, link.to);
  }

  return { links, lanes: busyUntil.length };
}

/** Returns a short name for a member. Kafka Streams generates client IDs such as "app-UUID-StreamThread-1-consumer". */
export function memberName(member: TopologyMember): string {
  return (
    member.clientId.replace(/([0-9a-f]{8})(-[0-9a-f]{4}){3}-[0-9a-f]{12}/, "$1").replace(/-StreamThread-(\d+)-consumer$/, " #$1") ||
    member.id
  );
}

/** Shortens a text to at most length characters by removing its middle, because generated names differ at both ends. */
export function shorten(text: string, length: number): string {
  if (text.length <= length) return text;
  const head = Math.floor((length - 1) / 3);
  return `${text.slice(0, head)}…${text.slice(text.length - (length - 1 - head))}`;
}
