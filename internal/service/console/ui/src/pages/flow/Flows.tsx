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

/** Says what is missing, and shows each topic between its producers and consumers. Lists are collapsed to the given number of rows. */
export function Flows({ flow, rows, hideConsole }: { flow: DataFlow; rows: number; hideConsole?: boolean }) {
  const listed = (t: TopicFlow) => ({ ...t, consumers: t.consumers.filter((c) => !(hideConsole && c.console)) });

  return (
    <div className={css.flows}>
      {flow.unsupported && (
        <Note level="info">
          This cluster runs Apache Kafka or an earlier release of brolga, which does not report its clients. Rates come from offsets, and
          only consumers in a group are listed.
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
function Topic({ flow: f, rows, partial }: { flow: TopicFlow; rows: number; partial: boolean }) {
  const { id } = useCluster();

  const t = f.topic;
  const written = f.producers.length > 0 ? f.written : undefined;
  const reading = f.consumers.some(isActive) || f.groups.some((g) => g.committed > 0 || g.clients.some(isActive));
  // In a topic that is compacted or has transaction markers, a consumer can pass more offsets than records.
  const exact = t.exact || t.records === "0";

  return (
    <section className={css.flow} aria-label={`Data flow of ${t.name}`}>
      <List
        label="Producers"
        rows={rows}
        empty={whyNoProducers(f)}
        items={f.producers.map((c) => <Client key={keyOf(c)} client={c} exact />)}
      />
      <div className={css.arrow} data-active={written ? written.records > 0 : t.in > 0 || f.producers.some(isActive)} />
      <div className={css.topic}>
        <Link href={to.topic(id, t.name, "flow")}>
          <Name of={t.name} />
        </Link>
        <div>
          <Sampled staleSince={t.staleSince}>{written || t.in >= 0 ? rate(written?.records ?? t.in, " records") : "rate unknown"}</Sampled>
          {written && written.bytes > 0 && ` · ${bytes(Math.round(written.bytes))}/s`}
        </div>
        <div className={css.detail}>{plural(t.partitions, "partition")}</div>
        {t.offline > 0 && <Status level="bad">{t.offline} offline</Status>}
      </div>
      <div className={css.arrow} data-active={reading} />
      <List
        label="Consumers"
        rows={rows}
        omitted={f.omittedGroups}
        empty={partial ? "No known consumers" : "No recent consumers"}
        items={[
          ...f.groups.map((g) => <Group key={g.name} group={g} rows={rows} exact={exact || g.type === "share"} />),
          ...f.consumers.map((c, i) => <Client key={keyOf(c) + i} client={c} exact={exact} partitions={t.partitions} />),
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

function Group({ group: g, rows, exact }: { group: FlowGroup; rows: number; exact: boolean }) {
  const { id } = useCluster();

  const measured = g.clients.every((c) => c.rate && !c.shared);
  const about = [
    g.type === "share" || g.type === "streams" ? `${g.type} group` : "",
    g.clients.length === 0 && g.state === "Empty" ? "no members" : g.state === "Stable" ? "" : g.state,
    (!measured || (g.clients.length === 0 && g.committed > 0)) && `commits ${rate(g.committed, " records")}`,
  ].filter(Boolean);

  return (
    <li className={css.group}>
      <div className={css.line}>
        <div>
          <Link href={to.group(id, g.name)} className={css.name}>
            <Icon name="groups" size={14} /> <Name of={g.name} />
          </Link>
          <div className={css.detail}>{about.join(" · ")}</div>
          <GroupFinding finding={g.finding} />
        </div>
        <div className={css.lag}>
          lag <Sampled staleSince={g.staleSince}>{g.lag === "-1" ? "unknown" : count(g.lag)}</Sampled>
        </div>
      </div>
      <List
        label={`Members of ${g.name}`}
        rows={rows}
        omitted={g.omittedClients}
        items={g.clients.map((c) => <Client key={keyOf(c)} client={c} exact={exact} />)}
      />
    </li>
  );
}

const combinedNames: Record<string, string> = { overflow: "More clients than can be listed", hidden: "Clients of other users" };

/** Shows a client. partitions is the size of the topic, and is set only for a consumer without a group. */
function Client({ client: c, exact, partitions }: { client: FlowClient; exact: boolean; partitions?: number }) {
  const idle = Number(c.idleMs) > idleMs;
  const user = c.principal !== "User:ANONYMOUS" && c.principal;
  const volume = `${bytes(Math.round(c.rate?.bytes ?? 0))}/s`;

  if (c.console)
    return <li className={css.aside}>{[c.clientId, c.library, user, c.host, idle ? "idle" : volume].filter(Boolean).join(" · ")}</li>;

  const alone = partitions !== undefined && !c.combined;
  const coverage =
    alone && c.lag !== undefined && c.lagPartitions !== partitions && `lag of ${c.lagPartitions} of ${partitions} partitions`;
  const about = [c.library ?? (c.rate && !c.combined && "unknown library"), user, c.host, (c.members ?? 0) > 1 && `${c.members} members`];

  return (
    <li className={`${css.client} ${css.line}`} data-idle={idle}>
      <div>
        {c.combined ? <em>{combinedNames[c.combined]}</em> : c.clientId ? <Name of={c.clientId} /> : <em>No client ID</em>}
        <div className={css.detail}>{about.filter(Boolean).join(" · ")}</div>
        {alone && <div className={css.detail}>no known group{coverage && ` · ${coverage}`}</div>}
        {c.rereading && <Status level="warning">reads far more than is written</Status>}
        {c.shared && <div className={css.detail}>Another application on this host uses the same client ID.</div>}
      </div>
      <div className="num nowrap">
        {alone && (
          <div className={idle || c.lag === undefined ? css.detail : css.lag} title="Records that this consumer has not fetched yet">
            lag {c.lag === undefined ? "unknown" : count(c.lag)}
          </div>
        )}
        {idle && <div className={css.detail}>idle for {duration(Math.round(Number(c.idleMs) / 1000) * 1000)}</div>}
        {!idle && c.rate && (
          <>
            <div title={exact ? "Records per second" : "Offsets per second, which can include compacted records and transaction markers"}>
              {c.partial ? <span className={css.detail}>partial </span> : !exact && c.rate.records > 0 && "≤ "}
              {rate(c.rate.records)}
            </div>
            <div className={css.detail}>{volume}</div>
          </>
        )}
      </div>
    </li>
  );
}
