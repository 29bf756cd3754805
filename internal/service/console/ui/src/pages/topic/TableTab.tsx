import { get, seg } from "../../api/client.ts";
import type { TopicTable } from "../../api/types.ts";
import { useConnectionFlags } from "../../lib/bootstrap.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { bytes, count, duration } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { CommandLine } from "../../parts/Command.tsx";
import { Section, Show } from "../../parts/Page.tsx";
import { Empty, Facts, PlainTable } from "../../parts/Plain.tsx";
import { type Level, Note, Status } from "../../parts/Status.tsx";

/** Shows the Iceberg table of a topic, and how to query it. */
export default function TableTab({ topic }: { topic: string }) {
  const { id } = useCluster();
  const flags = useConnectionFlags();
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
              {table.refusal ? <p>It is not available here: {table.refusal}.</p> : <CommandLine text={create} />}
            </Empty>
          )}
          {table.state !== "" && <Details table={table} />}
        </>
      )}
    </Show>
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
      {table.queries.map((query) => (
        <Section key={query.engine} title={`Query with ${query.engine}`}>
          <CommandLine text={query.text} />
        </Section>
      ))}
      {table.views.map((view) => (
        <Section key={view.engine} title={`Current state in ${view.engine}`}>
          <CommandLine text={view.text} />
        </Section>
      ))}
    </>
  );
}
