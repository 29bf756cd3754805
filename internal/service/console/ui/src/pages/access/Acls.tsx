import { useState } from "react";
import { get } from "../../api/client.ts";
import type { ACL, ACLOperation, ACLPage, ACLResource } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { useQuery } from "../../lib/url.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Command } from "../../parts/Command.tsx";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Field, Search } from "../../parts/Field.tsx";
import { Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Status } from "../../parts/Status.tsx";
import { PresetDialog } from "./PresetDialog.tsx";
import { hostLabel, principal, resourceNames, resources, target } from "./resources.ts";

/** Lists, searches, adds and removes ACLs. */
export function Acls() {
  const { id, denied, limits } = useCluster();
  const [query, set] = useQuery();
  const [adding, setAdding] = useState(false);
  const [preset, setPreset] = useState(false);
  const [removing, setRemoving] = useState<ACL>();

  const filter = { q: query.get("q") ?? "", resource: query.get("resource") ?? "", limit: limits.pageSize };
  const page = useLoad(JSON.stringify([id, filter]), (signal) => get<ACLPage>(api(id, "/acls"), filter, signal));

  return (
    <>
      <div className="row">
        <Search label="Search ACLs by name or principal" value={filter.q} onChange={(q) => set({ q }, true)} />
        <select className="input" aria-label="Resource" value={filter.resource} onChange={(e) => set({ resource: e.target.value || null })}>
          <option value="">All resources</option>
          {resourceNames.map((r) => (
            <option key={r} value={r}>
              {resources[r].name}
            </option>
          ))}
        </select>
        <button type="button" className="btn primary" {...disabledBy(denied("cluster", "ALTER"))} onClick={() => setAdding(true)}>
          Add ACL
        </button>
        <button type="button" className="btn" {...disabledBy(denied("cluster", "ALTER"))} onClick={() => setPreset(true)}>
          Allow a producer or consumer…
        </button>
      </div>
      <Show of={page}>
        {(p) => (
          <>
            <DataTable
              label="ACLs"
              partial={p.matched > p.acls.length}
              columns={columns(denied("cluster", "ALTER"), setRemoving)}
              total={p.acls.length}
              row={(i) => p.acls[i]}
              rowKey={(a) => JSON.stringify(a)}
              minWidth={900}
              empty={
                p.total > 0 ? (
                  "No matching ACLs."
                ) : (
                  <Empty title="No ACLs are defined" guide="operate/security">
                    An ACL allows or denies an operation. Only super users have access, unless allow.everyone.if.no.acl.found is true.
                  </Empty>
                )
              }
            />
            {p.matched > p.acls.length && (
              <p className="muted">
                Showing {count(p.acls.length)} of {count(p.matched)} ACLs. Refine the search to see others.
              </p>
            )}
            <Command text={p.command} />
          </>
        )}
      </Show>
      {adding && <AddAcl onClose={() => setAdding(false)} onDone={page.reload} />}
      {preset && <PresetDialog onClose={() => setPreset(false)} onDone={page.reload} />}
      {removing && (
        <ChangeDialog
          title="Remove ACL"
          action="Remove"
          danger
          onClose={() => setRemoving(undefined)}
          onDone={page.reload}
          change={{ method: "POST", path: api(id, "/acls/remove"), body: removing }}
        >
          {(dryRun) => <p>{dryRun.result?.message} This ACL will be removed immediately.</p>}
        </ChangeDialog>
      )}
    </>
  );
}

const columns = (denied: string | undefined, remove: (a: ACL) => void): Column<ACL>[] => [
  { id: "resource", title: "Resource", width: "80px", value: (a) => resources[a.resource].name },
  { id: "name", title: "Name", width: "minmax(160px, 1fr)", value: target, cell: (a) => <span title={a.name}>{target(a)}</span> },
  {
    id: "principal",
    title: "Principal",
    width: "minmax(140px, 1fr)",
    value: (a) => a.principal,
    cell: (a) => <span title={a.principal}>{a.principal}</span>,
  },
  {
    id: "host",
    title: "Host",
    width: "80px",
    value: (a) => hostLabel(a.host),
    cell: (a) => (a.host === "*" ? <span className="muted">any</span> : a.host),
  },
  {
    id: "permission",
    title: "Permission",
    width: "90px",
    value: (a) => a.permission,
    cell: (a) => (a.permission === "ALLOW" ? <Status level="good">Allow</Status> : <Status level="bad">Deny</Status>),
  },
  { id: "operation", title: "Operation", width: "80px", value: (a) => a.operation },
  {
    id: "remove",
    title: "",
    width: "90px",
    cell: (a) => (
      <button
        type="button"
        className="btn small"
        {...disabledBy(denied)}
        aria-label={`Remove ${a.permission} ${a.operation} for ${a.principal} on ${target(a)}`}
        onClick={() => remove(a)}
      >
        Remove…
      </button>
    ),
  },
];

function AddAcl({ onClose, onDone }: { onClose: () => void; onDone: () => void }) {
  const { id } = useCluster();
  const [acl, setAcl] = useState<ACL>({
    resource: "TOPIC",
    pattern: "LITERAL",
    name: "",
    principal: "",
    host: "",
    operation: "READ",
    permission: "ALLOW",
  });

  const change = (patch: Partial<ACL>) => setAcl({ ...acl, ...patch });
  const ready = acl.principal && (acl.name || acl.resource === "CLUSTER");

  return (
    <ChangeDialog
      title="Add ACL"
      action="Add"
      onClose={onClose}
      onDone={onDone}
      fields={["principal", "name", "host"]}
      change={ready ? { method: "POST", path: api(id, "/acls"), body: { ...acl, principal: principal(acl.principal) } } : undefined}
    >
      {(dryRun) => (
        <>
          <Field label="Principal" hint="A user name, or * for all users" error={fieldError(dryRun, "principal")}>
            <input
              className="input"
              data-first
              autoComplete="off"
              value={acl.principal}
              onChange={(e) => change({ principal: e.target.value.trim() })}
            />
          </Field>
          <div className="fields">
            <Field label="Permission">
              <select
                className="input"
                value={acl.permission}
                onChange={(e) => change({ permission: e.target.value as ACL["permission"] })}
              >
                <option value="ALLOW">Allow</option>
                <option value="DENY">Deny</option>
              </select>
            </Field>
            <Field label="Operation">
              <select className="input" value={acl.operation} onChange={(e) => change({ operation: e.target.value as ACLOperation })}>
                {["ALL", ...resources[acl.resource].operations].map((o) => (
                  <option key={o}>{o}</option>
                ))}
              </select>
            </Field>
            <Field label="Resource">
              <select
                className="input"
                value={acl.resource}
                onChange={(e) =>
                  change({
                    resource: e.target.value as ACLResource,
                    operation: resources[e.target.value as ACLResource].operations[0],
                    pattern: "LITERAL",
                  })
                }
              >
                {resourceNames.map((r) => (
                  <option key={r} value={r}>
                    {resources[r].name}
                  </option>
                ))}
              </select>
            </Field>
          </div>
          {acl.resource !== "CLUSTER" && (
            <div className="fields">
              <Field label="Name" hint="Use * to match all names" error={fieldError(dryRun, "name")}>
                <input className="input" autoComplete="off" value={acl.name} onChange={(e) => change({ name: e.target.value })} />
              </Field>
              <Field label="Pattern type">
                <select className="input" value={acl.pattern} onChange={(e) => change({ pattern: e.target.value as ACL["pattern"] })}>
                  <option value="LITERAL">Literal</option>
                  <option value="PREFIXED">Prefixed</option>
                </select>
              </Field>
            </div>
          )}
          <Field
            label="Host"
            hint="An IP address or a CIDR range such as 10.0.0.0/8. Leave empty for any host"
            error={fieldError(dryRun, "host")}
          >
            <input className="input" autoComplete="off" value={acl.host} onChange={(e) => change({ host: e.target.value.trim() })} />
          </Field>
        </>
      )}
    </ChangeDialog>
  );
}
