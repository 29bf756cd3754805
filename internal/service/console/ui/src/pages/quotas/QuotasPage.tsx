import { useState } from "react";
import { Link } from "wouter";
import { get } from "../../api/client.ts";
import type { Quota, QuotaClient, QuotaList, QuotaUsage } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { count, duration } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { useQuery } from "../../lib/url.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Command } from "../../parts/Command.tsx";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { QuotaDialog } from "./QuotaDialog.tsx";
import { describeEntity, entityOfQuery, entityParts, formatQuota, quotaKeys, quotaKinds } from "./quotas.ts";

/** The Quotas page: the configured client quotas, and the clients that use them or are throttled. */
export default function QuotasPage() {
  const { id, denied } = useCluster();
  const loaded = useLoad(`quotas/${id}`, (signal) => get<QuotaList>(api(id, "/quotas"), {}, signal), 5000);
  // The open editor. Without a quota, it adds one.
  const [editing, setEditing] = useState<{ quota?: Quota }>();
  const [deleting, setDeleting] = useState<Quota>();
  const edit = (quota?: Quota) => {
    loaded.reload(); // the editor starts from the current quotas
    setEditing({ quota });
  };
  const unavailable = denied("cluster", "ALTER_CONFIGS");

  // A finding links to one quota. If that has been deleted since, all are shown.
  const linked = entityOfQuery(useQuery()[0]);
  const all = loaded.data?.quotas ?? [];
  const selected = all.find((quota) => entityParts.every(([part]) => (quota.entity[part] ?? undefined) === linked[part]));
  const shown = selected ? [selected] : all;

  return (
    <Page
      title="Quotas"
      actions={
        <button type="button" className="btn primary" {...disabledBy(unavailable)} onClick={() => edit()}>
          Add quota…
        </button>
      }
    >
      <Show of={loaded}>
        {(list) => (
          <>
            <Section
              title="Configured quotas"
              aside={
                selected ? (
                  <Link href={to.cluster(id, "quotas")}>Show all quotas</Link>
                ) : (
                  "For each kind of quota, the first matching row applies."
                )
              }
            >
              <DataTable
                label="Quotas"
                columns={quotaColumns(unavailable, edit, setDeleting)}
                total={shown.length}
                row={(i) => shown[i]}
                rowKey={(q) => JSON.stringify(q.entity)}
                minWidth={960}
                height="40vh"
                empty={
                  <Empty title="No client quotas are set" guide="operate/quotas">
                    A quota limits the throughput or request time of a user or client ID. Without one, clients are never throttled.
                  </Empty>
                }
              />
              <Command text={list.command} />
            </Section>
            {list.quotas.length > 0 && <Usage />}
          </>
        )}
      </Show>
      {editing && <QuotaDialog quota={editing.quota} all={all} onClose={() => setEditing(undefined)} onDone={loaded.reload} />}
      {deleting && (
        <ChangeDialog
          title={`Delete quotas of ${describeEntity(deleting.entity)}`}
          action="Delete"
          danger
          onClose={() => setDeleting(undefined)}
          onDone={loaded.reload}
          change={{
            method: "POST",
            path: api(id, "/quotas"),
            body: { entity: deleting.entity, remove: deleting.values.map((v) => v.key) },
          }}
        >
          <p>These clients will be subject to the next matching quota, or to none.</p>
        </ChangeDialog>
      )}
    </Page>
  );
}

const quotaColumns = (denied: string | undefined, edit: (q: Quota) => void, remove: (q: Quota) => void): Column<Quota>[] => [
  { id: "entity", title: "Applies to", width: "minmax(200px, 1fr)", value: (q) => describeEntity(q.entity) },
  ...quotaKeys.map((key) => ({
    id: key,
    title: quotaKinds[key].name,
    width: "80px",
    num: true,
    value: (q: Quota) => q.values.find((v) => v.key === key)?.value,
    cell: (quota: Quota) => {
      const configured = quota.values.find((v) => v.key === key);
      return configured ? formatQuota(key, configured.value) : "–";
    },
  })),
  {
    id: "actions",
    title: "",
    width: "80px",
    cell: (quota) => (
      <span className="row">
        <button
          type="button"
          className="btn small"
          {...disabledBy(denied)}
          aria-label={`Edit quotas of ${describeEntity(quota.entity)}`}
          onClick={() => edit(quota)}
        >
          Edit…
        </button>
        <button
          type="button"
          className="btn small danger"
          {...disabledBy(denied)}
          aria-label={`Delete quotas of ${describeEntity(quota.entity)}`}
          onClick={() => remove(quota)}
        >
          Delete…
        </button>
      </span>
    ),
  },
];

function Usage() {
  const { id } = useCluster();
  const loaded = useLoad(`quota-usage/${id}`, (signal) => get<QuotaUsage>(api(id, "/quotas/usage"), {}, signal), 5000);

  return (
    <Section title="Usage" aside="Averages over the quota window. Each broker enforces quotas separately.">
      <Show of={loaded}>
        {(usage) =>
          usage.unsupported ? (
            <Note level="info">These brokers do not report quota usage to clients. Apache Kafka exposes it through JMX.</Note>
          ) : (
            <>
              {usage.missing.length > 0 && (
                <Note level="warning">No usage was received from these brokers: {usage.missing.join(", ")}.</Note>
              )}
              <DataTable
                label="Quota usage"
                columns={usageColumns}
                total={usage.clients.length}
                partial={usage.omitted > 0}
                row={(i) => usage.clients[i]}
                rowKey={(c) => JSON.stringify([c.broker, c.key, c.client])}
                minWidth={960}
                height="40vh"
                empty="No client with a quota has been active recently."
              />
              {usage.omitted > 0 && <p className="muted">{count(usage.omitted)} more with lower usage are not listed.</p>}
            </>
          )
        }
      </Show>
    </Section>
  );
}

const usageColumns: Column<QuotaClient>[] = [
  { id: "client", title: "Client", width: "minmax(160px, 2fr)", value: (c) => describeEntity(c.client, "empty") },
  {
    id: "status",
    title: "Status",
    width: "80px",
    value: (c) => (c.throttled ? "Throttled" : "Within quota"),
    cell: (c) => (c.throttled ? <Status level="warning">Throttled</Status> : <Status level="good">Within quota</Status>),
  },
  { id: "key", title: "Quota", width: "80px", value: (c) => quotaKinds[c.key].name },
  { id: "rate", title: "Usage", width: "80px", num: true, value: (c) => c.rate, cell: (c) => formatQuota(c.key, c.rate) },
  { id: "limit", title: "Limit", width: "80px", num: true, value: (c) => c.limit, cell: (c) => formatQuota(c.key, c.limit) },
  {
    id: "throttle",
    title: "Throttle time",
    width: "80px",
    num: true,
    value: (c) => (c.throttled ? Math.max(c.throttleMs, c.remainingMs) : undefined),
    cell: (c) => (c.throttled ? duration(Math.round(Math.max(c.throttleMs, c.remainingMs))) : "–"),
  },
  { id: "broker", title: "Broker", width: "70px", num: true, value: (c) => c.broker },
  { id: "entity", title: "Set for", width: "minmax(150px, 1fr)", value: (c) => describeEntity(c.entity) },
];
