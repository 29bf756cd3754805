import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { get } from "../../api/client.ts";
import type { DataFlow, DataFlowQuery, FlowClient, FlowGroup, TopicFlow } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { bytes, count, duration, plural, rate } from "../../lib/format.ts";
import { type Loaded, useLoad } from "../../lib/load.ts";
import { Icon } from "../../parts/Icon.tsx";
import { Sampled } from "../../parts/Sampled.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { GroupFinding } from "../../parts/Trend.tsx";
import css from "./Flow.module.css";
import { Name } from "../../parts/Name.tsx";

/** A client without a request for this long is shown as idle. It matches the brokers' rate window. */
const idleMs = 15_000;

/** Polls the data flow. After a failed refresh there is no data, because old rates must not look current. */
export function useDataFlow(query: DataFlowQuery): Loaded<DataFlow> {
  const { id } = useCluster();
  const loaded = useLoad(
    JSON.stringify([id, query]),
    (signal) => get<DataFlow>(api(id, "/data-flow"), { ...query }, signal),
    query.graph ? 5000 : 3000,
  );
  return loaded.error ? { ...loaded, data: undefined } : loaded;
}

/** The group and the client ID of the table writers. */
const tableWriter = "brolga-tables";

/** Leaves out the console and the table writers, which are not the user's applications. */
const withoutOwnReaders = (t: TopicFlow): TopicFlow => ({
  ...t,
  consumers: t.consumers.filter((c) => !c.console && c.clientId !== tableWriter),
  groups: t.groups.filter((g) => g.name !== tableWriter),
});

/** Says what is missing, and shows each topic between its producers and consumers. Lists are collapsed to the given number of rows. */
export function Flows({ flow, rows, hideOwn }: { flow: DataFlow; rows: number; hideOwn?: boolean }) {
  const listed = (t: TopicFlow) => (hideOwn ? withoutOwnReaders(t) : t);

  return (
    <div className={css.flows}>
      {flow.unsupported && (
        <Note level="info">
          This cluster does not run brolga, so it does not report its clients. Rates come from offsets, and only consumers in a group are
          listed.
        </Note>
      )}
      {flow.warnings.length > 0 && (
        <Note level="warning">
          <strong>Incomplete data.</strong> {flow.warnings.join(" ")}
        </Note>
      )}
      {flow.restricted && (
        <Note level="info">
          You see your own clients and the groups that you may describe. To see all clients, you need DESCRIBE and DESCRIBE_CONFIGS on the
          cluster.
        </Note>
      )}
      {flow.topics.length > 0 && (
        <div className={css.headings} aria-hidden>
          <span>Producers</span>
          <span>Topic</span>
          <span>Consumers</span>
        </div>
      )}
      {flow.topics.map((t) => (
        <Topic key={t.topic.name} flow={listed(t)} rows={rows} partial={flow.restricted || !t.written || flow.warnings.length > 0} />
      ))}
      {flow.topics.length > 0 && !flow.unsupported && (
        <p className={css.detail}>
          Rates are records and bytes per second over the last 15 to 20 seconds, or since a newer client started. Idle clients stay listed
          for five minutes.
        </p>
      )}
    </div>
  );
}

const isActive = (c: FlowClient) => (c.rate?.bytes ?? 0) > 0 && !c.console;
const keyOf = (c: FlowClient) => JSON.stringify([c.clientId, c.principal, c.host, c.library, c.combined]);

/** Shows a topic between its producers and consumers. partial is set if some consumers may be unknown. */
function Topic({ flow, rows, partial }: { flow: TopicFlow; rows: number; partial: boolean }) {
  const { id } = useCluster();

  const topic = flow.topic;
  const written = flow.producers.length > 0 ? flow.written : undefined;
  const writing = written ? written.records > 0 : topic.in > 0 || flow.producers.some(isActive);
  const reading = flow.consumers.some(isActive) || flow.groups.some((g) => g.committed > 0 || g.clients.some(isActive));
  // In a topic that is compacted or has transaction markers, a consumer can pass more offsets than records.
  const exact = topic.exact || topic.records === "0";

  return (
    <section className={css.flow} aria-label={`Data flow of ${topic.name}`}>
      <List
        label="Producers"
        rows={rows}
        empty={whyNoProducers(flow)}
        items={flow.producers.map((c) => <Client key={keyOf(c)} client={c} exact />)}
      />
      <div className={css.arrow} data-active={writing} />
      <div className={css.topic}>
        <Link href={to.topic(id, topic.name, "flow")}>
          <Name of={topic.name} />
        </Link>
        <div>
          <Sampled staleSince={topic.staleSince}>
            {written || topic.in >= 0 ? rate(written?.records ?? topic.in, " records") : "rate unknown"}
          </Sampled>
          {written && written.bytes > 0 && ` · ${bytes(Math.round(written.bytes))}/s`}
        </div>
        <div className={css.detail}>{plural(topic.partitions, "partition")}</div>
        {topic.offline > 0 && <Status level="bad">{topic.offline} offline</Status>}
      </div>
      <div className={css.arrow} data-active={reading} />
      <List
        label="Consumers"
        rows={rows}
        omitted={flow.omittedGroups}
        empty={partial ? "No known consumers" : "No recent consumers"}
        items={[
          ...flow.groups.map((g) => <Group key={g.name} group={g} rows={rows} exact={exact || g.type === "share"} />),
          ...flow.consumers.map((c, i) => <Client key={keyOf(c) + i} client={c} exact={exact} partitions={topic.partitions} />),
        ]}
      />
    </section>
  );
}

function whyNoProducers({ topic, written }: TopicFlow): string {
  if (!written) return topic.in > 0 ? "Records are arriving from unidentified producers" : "Producers are unknown";
  return topic.in > 0 ? "Written by the brokers, such as a mirror or a coordinator" : "No recent producers";
}

interface ListProps {
  label: string;
  items: ReactNode[];
  rows: number;
  /** The number of items that the server left out. */
  omitted?: number;
  empty?: string;
}

function List({ label, items, rows, omitted = 0, empty }: ListProps) {
  const [shown, setShown] = useState(rows);
  if (items.length === 0) return empty && <p className={css.none}>{empty}</p>;

  return (
    <ul className={css.list} aria-label={label}>
      {items.slice(0, shown)}
      {items.length > shown ? (
        <li>
          <button type="button" className="btn quiet small" onClick={() => setShown(shown * 10)}>
            Show more ({count(items.length - shown + omitted)})
          </button>
        </li>
      ) : (
        omitted > 0 && <li className={css.aside}>{count(omitted)} more are not listed. Search to find one.</li>
      )}
    </ul>
  );
}

/** Describes a group's state, unless it is stable. */
function stateNote(group: FlowGroup): string {
  if (group.clients.length === 0 && group.state === "Empty") return "no members";
  return group.state === "Stable" ? "" : group.state;
}

function Group({ group, rows, exact }: { group: FlowGroup; rows: number; exact: boolean }) {
  const { id } = useCluster();

  const measured = group.clients.every((c) => c.rate && !c.shared);
  const commitsWithoutClients = group.clients.length === 0 && group.committed > 0;
  const about = [
    (group.type === "share" || group.type === "streams") && `${group.type} group`,
    stateNote(group),
    // The commit rate stands in for the rates of the members if those are missing or ambiguous.
    (!measured || commitsWithoutClients) && `commits ${rate(group.committed, " records")}`,
  ].filter(Boolean);

  return (
    <li className={css.group}>
      <div className={css.line}>
        <div>
          <Link href={to.group(id, group.name)} className={css.name}>
            <Icon name="groups" size={14} /> <Name of={group.name} />
          </Link>
          <div className={css.detail}>{about.join(" · ")}</div>
          <GroupFinding finding={group.finding} />
        </div>
        <div className={css.lag}>
          lag <Sampled staleSince={group.staleSince}>{group.lag === "-1" ? "unknown" : count(group.lag)}</Sampled>
        </div>
      </div>
      <List
        label={`Members of ${group.name}`}
        rows={rows}
        omitted={group.omittedClients}
        items={group.clients.map((c) => <Client key={keyOf(c)} client={c} exact={exact} />)}
      />
    </li>
  );
}

const combinedNames: Record<string, string> = { overflow: "More clients than can be listed", hidden: "Clients of other users" };

function ClientName({ client }: { client: FlowClient }) {
  if (client.combined) return <em>{combinedNames[client.combined]}</em>;
  return client.clientId ? <Name of={client.clientId} /> : <em>No client ID</em>;
}

/** Shows a client. partitions is the size of the topic, and is set only for a consumer without a group. */
function Client({ client, exact, partitions }: { client: FlowClient; exact: boolean; partitions?: number }) {
  const idle = Number(client.idleMs) > idleMs;
  const user = client.principal !== "User:ANONYMOUS" && client.principal;
  const volume = `${bytes(Math.round(client.rate?.bytes ?? 0))}/s`;

  if (client.console)
    return (
      <li className={css.aside}>
        {[client.clientId, client.library, user, client.host, idle ? "idle" : volume].filter(Boolean).join(" · ")}
      </li>
    );

  const ungrouped = partitions !== undefined && !client.combined;
  const lagIsPartial = client.lag !== undefined && client.lagPartitions !== partitions;
  const coverage = lagIsPartial && `lag of ${client.lagPartitions} of ${partitions} partitions`;
  const library = client.library ?? (client.rate && !client.combined && "unknown library");
  const about = [library, user, client.host, (client.members ?? 0) > 1 && `${client.members} members`];

  return (
    <li className={`${css.client} ${css.line}`} data-idle={idle}>
      <div>
        <ClientName client={client} />
        <div className={css.detail}>{about.filter(Boolean).join(" · ")}</div>
        {ungrouped && <div className={css.detail}>no known group{coverage && ` · ${coverage}`}</div>}
        {client.rereading && <Status level="warning">reads far more than is written</Status>}
        {client.shared && <div className={css.detail}>Another application on this host uses the same client ID.</div>}
      </div>
      <div className="num nowrap">
        {ungrouped && (
          <div className={idle || client.lag === undefined ? css.detail : css.lag} title="Records that this consumer has not fetched yet">
            lag {client.lag === undefined ? "unknown" : count(client.lag)}
          </div>
        )}
        {idle && <div className={css.detail}>idle for {duration(Math.round(Number(client.idleMs) / 1000) * 1000)}</div>}
        {!idle && client.rate && (
          <>
            <div title={exact ? "Records per second" : "Offsets per second, which can include compacted records and transaction markers"}>
              {client.partial ? <span className={css.detail}>partial </span> : !exact && client.rate.records > 0 && "≤ "}
              {rate(client.rate.records)}
            </div>
            <div className={css.detail}>{volume}</div>
          </>
        )}
      </div>
    </li>
  );
}
