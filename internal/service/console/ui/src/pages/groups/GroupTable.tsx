import { Link } from "wouter";
import type { GroupRow } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, duration } from "../../lib/format.ts";
import { amount } from "../../lib/order.ts";
import { withGaps } from "../../lib/series.ts";
import { type Column, DataTable, type Sort } from "../../parts/DataTable.tsx";
import { Sampled } from "../../parts/Sampled.tsx";
import { Sparkline } from "../../parts/Sparkline.tsx";
import { type Level, Status } from "../../parts/Status.tsx";
import { GroupFinding } from "../../parts/Trend.tsx";
import { Name } from "../../parts/Name.tsx";

interface Props {
  total: number;
  partial?: boolean;
  row: (i: number) => GroupRow | undefined;
  onRange?: (first: number, last: number) => void;
  sort?: Sort;
  onSort?: (sort: Sort) => void;
  empty?: React.ReactNode;
  /** The selected groups. If set, rows have checkboxes. */
  selected?: ReadonlySet<string>;
  onSelect?: (name: string) => void;
}

/** A table of groups. */
export function GroupTable({ selected, onSelect, ...table }: Props) {
  const { id } = useCluster();

  const shownColumns = columns(id).filter((c) => c.id !== "history" || onSelect); // only the list of all groups has the history
  if (selected && onSelect) {
    shownColumns.unshift({
      id: "select",
      title: "",
      head: <span className="sr">Select</span>,
      width: "20px",
      cell: (g) => (
        <input type="checkbox" aria-label={`Select ${g.name}`} checked={selected.has(g.name)} onChange={() => onSelect(g.name)} />
      ),
    });
  }

  return (
    <DataTable
      label="Consumer groups"
      columns={shownColumns}
      rowKey={(g) => g.name}
      minWidth={960}
      phoneColumns={["select", "name", "lag"]}
      selected={(g) => selected?.has(g.name) === true}
      {...table}
    />
  );
}

const levels: Record<string, Level> = {
  stable: "good",
  empty: "none",
  dead: "bad",
  preparingrebalance: "info",
  completingrebalance: "info",
  assigning: "info",
  reconciling: "info",
  notready: "warning",
};
const stateLabels: Record<string, string> = { PreparingRebalance: "rebalancing", CompletingRebalance: "rebalancing", Empty: "no members" };

/** Shows a group's state, with a descriptive label for some of Kafka's state names. */
export function GroupState({ state, stale }: { state: string; stale: boolean }) {
  return (
    <Status level={stale ? "unknown" : (levels[state.toLowerCase()] ?? "none")}>
      {state}
      {stateLabels[state] && <span className="muted"> {stateLabels[state]}</span>}
    </Status>
  );
}

/** The server sorts the list of all groups, and the browser a topic's groups if it has them all, so the columns support both. */
function columns(cluster: string): Column<GroupRow>[] {
  return [
    {
      id: "name",
      title: "Group",
      width: "minmax(136px, 3fr)",
      sortable: true,
      value: (g) => g.name,
      cell: (g) => (
        <Link href={to.group(cluster, g.name)} title={g.name}>
          <Name of={g.name} />
        </Link>
      ),
    },
    {
      id: "state",
      title: "State",
      width: "minmax(96px, 5fr)",
      sortable: true,
      value: (g) => g.finding || g.state,
      cell: (g) => (g.finding ? <GroupFinding finding={g.finding} /> : <GroupState state={g.state} stale={g.staleSince !== undefined} />),
    },
    {
      id: "type",
      title: "Type",
      width: "72px",
      sortable: true,
      value: (g) => g.type || g.protocol,
      cell: (g) => g.type || g.protocol || "–",
    },
    {
      id: "members",
      title: "Members",
      width: "64px",
      num: true,
      sortable: true,
      value: (g) => amount(g.members),
      cell: (g) => (g.members < 0 ? "–" : count(g.members)),
    },
    { id: "topics", title: "Topics", width: "56px", num: true, sortable: true, value: (g) => g.topics, cell: (g) => count(g.topics) },
    {
      id: "lag",
      title: "Lag",
      width: "80px",
      num: true,
      sortable: true,
      value: (g) => amount(g.lag),
      cell: (g) => <Sampled staleSince={g.staleSince}>{g.lag === "-1" ? "–" : count(g.lag)}</Sampled>,
    },
    {
      id: "timeBehind",
      title: "Time lag",
      width: "88px",
      num: true,
      sortable: true,
      value: (g) => amount(g.timeBehind),
      cell: (g) => duration(g.timeBehind),
    },
    {
      id: "history",
      title: "Last hour",
      width: "96px",
      cell: (g) =>
        g.lagHistory.length > 1 && <Sparkline values={withGaps(g.lagHistory)} width={96} label={`Lag of ${g.name} in the last hour`} />,
    },
  ];
}
