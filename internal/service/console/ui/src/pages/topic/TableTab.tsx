import { useState } from "react";
import { Link } from "wouter";
import { get, seg } from "../../api/client.ts";
import type { TopicTable } from "../../api/types.ts";
import { useCommandParts } from "../../lib/bootstrap.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { bytes, count, duration } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { CommandLine } from "../../parts/Command.tsx";
import { Section, Show } from "../../parts/Page.tsx";
import { Empty, Facts, PlainTable } from "../../parts/Plain.tsx";
import { type Level, Note, Status } from "../../parts/Status.tsx";

/** Shows the Iceberg table of a topic, and how to query it. */
export default function TableTab({ topic }: { topic: string }) {
  const { id } = useCluster();
  const { exec = "", flags = "" } = useCommandParts() ?? {};
  const loaded = useLoad(`table/${id}/${topic}`, (signal) => get<TopicTable>(api(id, `/topics/${seg(topic)}/table`), {}, signal), 5000);

  // After a failed refresh, the table must not look current.
  const current = loaded.error ? { ...loaded, data: undefined } : loaded;
  // A name that starts with a dash would be taken for an option.
  const create = topic.startsWith("-") ? `brolga table create${flags} -- ${topic}` : `brolga table create ${topic}${flags}`;

  return (
    <Show of={current}>
      {(table) => (
        <>
          {table.warnings.map((warning) => (
            <Note key={warning} level="warning">
              {warning}
            </Note>
          ))}
          {(table.state === "" || table.state === "stopped") && (
            <Empty title="The brokers are not copying this topic to a table" guide="use/tables">
              <p>A table lets you query the topic's records with SQL, from DuckDB, Python or Spark. This feature is a preview.</p>
              {table.refusal ? <Refusal text={table.refusal} /> : <CommandLine text={exec + create} />}
            </Empty>
          )}
          {table.state !== "" && <Details table={table} />}
        </>
      )}
    </Show>
  );
}

/** Says why the topic cannot have a table. If the brokers name a page of the documentation, that becomes a link. */
function Refusal({ text }: { text: string }) {
  const { id } = useCluster();
  const [reason, page, fragment] = text.split(/docs\/([\w/-]+)\.md(#[\w-]+)$/);
  return (
    <p>
      It is not available here: {reason}
      {page && <Link href={to.cluster(id, `docs/${page}${fragment}`)}>the recipe</Link>}.
    </p>
  );
}

/** Shows the query and the view of one engine at a time. */
function Queries({ table }: { table: TopicTable }) {
  const engines = [...new Set([...table.queries, ...table.views].map((q) => q.engine))];
  const [selected, setSelected] = useState(engines[0]);
  const query = table.queries.find((q) => q.engine === selected);
  const view = table.views.find((v) => v.engine === selected);

  return (
    <Section title="Query">
      <div className="choices" role="group" aria-label="Engine">
        {engines.map((engine) => (
          <button key={engine} type="button" className="btn small" aria-pressed={engine === selected} onClick={() => setSelected(engine)}>
            {engine}
          </button>
        ))}
      </div>
      {query && <CommandLine text={query.text} />}
      {view && (
        <details>
          <summary>A view of the current state of each key</summary>
          <CommandLine text={view.text} />
        </details>
      )}
    </Section>
  );
}

const levels: Record<string, Level> = { current: "good", failing: "bad", blocked: "bad", stopped: "none" };

function Details({ table }: { table: TopicTable }) {
  const level = levels[table.state] ?? "info";
  const status = table.behind && level !== "bad" ? <Status level="warning">behind</Status> : <Status level={level}>{table.state}</Status>;
  if (table.location === "") return status;

  const columns = [...table.columns.filter((c) => !c.kafka), ...table.columns.filter((c) => c.kafka)];
  return (
    <>
      {table.queries.length > 0 && <Queries table={table} />}
      <Section title="Iceberg table (preview)" aside={status}>
        <Facts
          facts={[
            ["Rows", count(table.rows)],
            ["Error rows", count(table.errorRows)],
            ["Size", bytes(table.bytes)],
            ["Last caught up", table.staleMs === null ? "unknown" : `${duration(table.staleMs)} ago`],
          ]}
        />
        {table.lastError && <Note level="info">The last error row is from {table.lastError}</Note>}
        <p className="muted wrap">
          A query needs its own access to the files in <code>{table.location}</code>.
        </p>
      </Section>
      {table.columns.length > 0 && (
        <Section title="Columns">
          <PlainTable
            label="Columns"
            rows={columns}
            columns={[
              { title: "Name", value: (column) => column.name },
              { title: "Type", value: (column) => column.type },
            ]}
          >
            {(column) => (
              <tr key={column.name}>
                <td>{column.name}</td>
                <td className="mono wrap">{column.type}</td>
              </tr>
            )}
          </PlainTable>
        </Section>
      )}
    </>
  );
}
