import { useState } from "react";
import { Link } from "wouter";
import type { Live } from "../api/live.ts";
import type { ClusterList, ConsolePermissions, NewCluster, OthersCluster } from "../api/types.ts";
import { get, seg } from "../api/client.ts";
import { to } from "../lib/cluster.ts";
import { count } from "../lib/format.ts";
import { useLoad } from "../lib/load.ts";
import { amount } from "../lib/order.ts";
import { parseProperties } from "../lib/properties.ts";
import { ChangeDialog } from "../parts/ChangeDialog.tsx";
import { Check, Field } from "../parts/Field.tsx";
import { Page, Section } from "../parts/Page.tsx";
import { Empty, PlainTable } from "../parts/Plain.tsx";
import { Status } from "../parts/Status.tsx";

const sources = { builtin: "this node", environment: "environment", commandline: "command line", added: "added in console" };
const levels = { online: "good", degraded: "bad", connecting: "info", offline: "bad" } as const;

/** Lists the configured clusters and lets the user add or remove them. */
export function ClustersPage({ list }: { list: Live<ClusterList> }) {
  const { data: permissions, reload } = useLoad("permissions", (signal) => get<ConsolePermissions>("/permissions", {}, signal), 5000);
  const [adding, setAdding] = useState(false);
  const [removing, setRemoving] = useState<{ name: string; path: string }>();

  return (
    <Page
      title="Clusters"
      actions={
        permissions?.addCluster && (
          <button type="button" className="btn primary" onClick={() => setAdding(true)}>
            Add cluster
          </button>
        )
      }
    >
      <PlainTable
        label="Clusters"
        rows={list.data?.clusters ?? []}
        columns={[
          { title: "Name", value: (cluster) => cluster.name },
          { title: "State", value: (cluster) => cluster.status },
          { title: "Bootstrap servers", value: (cluster) => cluster.bootstrapServers.join(", ") },
          { title: "Version", value: (cluster) => cluster.version },
          { title: "Brokers", num: true, value: (cluster) => amount(cluster.brokers) },
          { title: "Topics", num: true, value: (cluster) => amount(cluster.topics) },
          { title: "Partitions", num: true, value: (cluster) => amount(cluster.partitions) },
          { title: "Source", value: (cluster) => sources[cluster.source] },
          { title: "" },
        ]}
      >
        {(cluster) => (
          <tr key={cluster.id}>
            <td>
              <Link href={to.cluster(cluster.id)}>{cluster.name}</Link>
            </td>
            <td className="wrap">
              <Status level={levels[cluster.status]}>{cluster.status}</Status>
              {cluster.problem && <div className="muted">{cluster.problem}</div>}
            </td>
            <td className="mono wrap">{cluster.bootstrapServers.join(", ")}</td>
            <td>{cluster.version || "–"}</td>
            <td className="num">{count(cluster.brokers)}</td>
            <td className="num">{count(cluster.topics)}</td>
            <td className="num">{count(cluster.partitions)}</td>
            <td>{sources[cluster.source]}</td>
            <td>
              {cluster.source === "added" && (
                <button
                  type="button"
                  className="btn small"
                  onClick={() => setRemoving({ name: cluster.name, path: `/clusters/${seg(cluster.id)}` })}
                >
                  Remove
                </button>
              )}
            </td>
          </tr>
        )}
      </PlainTable>
      {permissions?.reason && <p className="muted">{permissions.reason}</p>}
      <OthersClusters
        all={permissions?.others ?? []}
        onRemove={(cluster) => setRemoving({ name: cluster.name, path: `/added-clusters/${seg(cluster.id)}` })}
      />
      {adding && <AddCluster onClose={() => setAdding(false)} />}
      {removing && (
        <ChangeDialog
          title={`Remove cluster ${removing.name}`}
          action="Remove"
          danger
          onClose={() => setRemoving(undefined)}
          onDone={reload}
          change={{ method: "DELETE", path: removing.path }}
        >
          <p>The cluster will be removed from this console. The cluster itself is not affected.</p>
        </ChangeDialog>
      )}
    </Page>
  );
}

/** Lists the added clusters that the user may remove, but not open. */
function OthersClusters({ all, onRemove }: { all: OthersCluster[]; onRemove: (cluster: OthersCluster) => void }) {
  if (all.length === 0) return null;
  return (
    <Section title="Added with other logins">
      <p className="muted">Only the user who added a cluster can open it. After a change of password, that user must add it again.</p>
      <PlainTable
        label="Added with other logins"
        rows={all}
        columns={[
          { title: "Name", value: (cluster) => cluster.name },
          { title: "Added by", value: (cluster) => cluster.owner },
          { title: "Bootstrap servers", value: (cluster) => cluster.bootstrapServers.join(", ") },
          { title: "" },
        ]}
      >
        {(cluster) => (
          <tr key={cluster.id}>
            <td className="wrap">{cluster.name}</td>
            <td className="wrap">{cluster.owner}</td>
            <td className="mono wrap">{cluster.bootstrapServers.join(", ")}</td>
            <td>
              <button type="button" className="btn small" onClick={() => onRemove(cluster)}>
                Remove
              </button>
            </td>
          </tr>
        )}
      </PlainTable>
    </Section>
  );
}

/** Replaces the pages of a cluster that is not in the user's list. */
export function MissingCluster() {
  return (
    <Empty title="Cluster not found">
      It may have been removed, or you may have no access to it now. Select another on the <Link href="/clusters">Clusters</Link> page.
    </Empty>
  );
}

function AddCluster({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState("");
  const [servers, setServers] = useState("");
  const [readOnly, setReadOnly] = useState(false);
  const [properties, setProperties] = useState("");
  const [registry, setRegistry] = useState({ url: "", username: "", password: "", certificates: "" });

  const registryInput = (name: keyof typeof registry) => ({
    className: "input",
    value: registry[name],
    onChange: (e: { target: { value: string } }) => setRegistry({ ...registry, [name]: e.target.value }),
  });

  const bootstrapServers = servers.split(/[\s,]+/).filter(Boolean);
  const body: NewCluster = {
    name,
    bootstrapServers,
    readOnly,
    properties: parseProperties(properties),
    schemaRegistry: registry.url.trim() ? registry : undefined,
  };

  const serversInFile = body.properties?.["bootstrap.servers"];
  const complete = name && body.properties && (bootstrapServers.length > 0 || serversInFile);

  return (
    <ChangeDialog
      title="Add cluster"
      action="Add"
      onClose={onClose}
      change={complete ? { method: "POST", path: "/clusters", body } : undefined}
    >
      {(dryRun) => (
        <>
          <Field label="Name">
            <input className="input" data-first value={name} onChange={(e) => setName(e.target.value)} />
          </Field>
          <Field label="Bootstrap servers" hint="Comma-separated list of host:port pairs">
            <input
              className="input mono"
              placeholder={serversInFile ?? "localhost:9092"}
              value={servers}
              onChange={(e) => setServers(e.target.value)}
            />
          </Field>
          <Field
            label="Client properties"
            hint="For secured clusters: Java client properties, with certificates and keys as PEM text"
            error={body.properties ? undefined : "Write each property as name=value."}
          >
            <textarea className="input" rows={3} value={properties} onChange={(e) => setProperties(e.target.value)} />
          </Field>
          <Field label="Schema registry URL" hint="Optional. Needed for Avro, Protobuf and JSON Schema records">
            <input {...registryInput("url")} className="input mono" placeholder="http://localhost:8081" />
          </Field>
          {registry.url && (
            <div className="fields">
              <Field label="Registry user">
                <input {...registryInput("username")} autoComplete="off" />
              </Field>
              <Field label="Registry password">
                <input {...registryInput("password")} type="password" autoComplete="new-password" />
              </Field>
            </div>
          )}
          {registry.url.toLowerCase().includes("https:") && (
            <Field label="Registry CA certificates" hint="PEM text. Required only if the registry's certificate is not publicly trusted">
              <textarea {...registryInput("certificates")} rows={3} />
            </Field>
          )}
          <Check label="Read-only" checked={readOnly} onChange={setReadOnly} />
          {dryRun.result && <Status level="good">{dryRun.result.message}</Status>}
        </>
      )}
    </ChangeDialog>
  );
}
