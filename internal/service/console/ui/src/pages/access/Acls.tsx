import { useState } from "react";
import { get } from "../../api/client.ts";
import type { ACL, ACLOperation, ACLPage, ACLResource } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { parseId, parseName, parsePrincipal, parseTopicPattern, valid } from "../../lib/parse.ts";
import { useQuery } from "../../lib/url.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog, fieldError } from "../../parts/ChangeDialog.tsx";
import { Command } from "../../parts/Command.tsx";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Field, Search } from "../../parts/Field.tsx";
import { Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { TextField, useInput } from "../../parts/TextField.tsx";
import { PresetDialog } from "./PresetDialog.tsx";
import { hostLabel, resourceNames, resources, target } from "./resources.ts";

/** Lists, searches, adds and removes ACLs. */
export function Acls() {
  const { id, denied, limits } = useCluster();
  const [query, set] = useQuery();
  const [adding, setAdding] = useState(false);
  const [addingPreset, setAddingPreset] = useState(false);
  const [removing, setRemoving] = useState<ACL>();

  const filter = { q: query.get("q") ?? "", resource: query.get("resource") ?? "", limit: limits.pageSize };
  const loaded = useLoad(JSON.stringify([id, filter]), (signal) => get<ACLPage>(api(id, "/acls"), filter, signal));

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
        <button type="button" className="btn" {...disabledBy(denied("cluster", "ALTER"))} onClick={() => setAddingPreset(true)}>
          Allow a producer or consumer…
        </button>
      </div>
      <Show of={loaded}>
        {(page) => (
          <>
            <DataTable
              label="ACLs"
              partial={page.matched > page.acls.length}
              columns={columns(denied("cluster", "ALTER"), setRemoving)}
              total={page.acls.length}
              row={(i) => page.acls[i]}
              rowKey={(a) => JSON.stringify(a)}
              minWidth={900}
              empty={
                page.total > 0 ? (
                  "No matching ACLs."
                ) : (
                  <Empty title="No ACLs are defined" guide="operate/security">
                    An ACL allows or denies an operation. Only super users have access, unless allow.everyone.if.no.acl.found is true.
                  </Empty>
                )
              }
            />
            {page.matched > page.acls.length && (
              <p className="muted">
                Showing {count(page.acls.length)} of {count(page.matched)} ACLs. Refine the search to see others.
              </p>
            )}
            <Command text={page.command} />
          </>
        )}
      </Show>
      {adding && <AddAcl onClose={() => setAdding(false)} onDone={loaded.reload} />}
      {addingPreset && <PresetDialog onClose={() => setAddingPreset(false)} onDone={loaded.reload} />}
      {removing && (
        <ChangeDialog
          title="Remove ACL"
          action="Remove"
          danger
          onClose={() => setRemoving(undefined)}
          onDone={loaded.reload}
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
    cell: (acl) => (
      <button
        type="button"
        className="btn small"
        {...disabledBy(denied)}
        aria-label={`Remove ${acl.permission} ${acl.operation} for ${acl.principal} on ${target(acl)}`}
        onClick={() => remove(acl)}
      >
        Remove…
      </button>
    ),
  },
];

function AddAcl({ onClose, onDone }: { onClose: () => void; onDone: () => void }) {
  const { id } = useCluster();
  const principal = useInput(parsePrincipal);
  const host = useInput(parseName);
  const [acl, setAcl] = useState<Omit<ACL, "principal" | "name" | "host">>({
    resource: "TOPIC",
    pattern: "LITERAL",
    operation: "READ",
    permission: "ALLOW",
  });
  const name = useInput(acl.resource === "TOPIC" ? parseTopicPattern : parseId);

  const update = (patch: Partial<ACL>) => setAcl({ ...acl, ...patch });
  // If the selected operation does not apply to the resource, the user must choose another.
  const operations = ["ALL", ...resources[acl.resource].operations];
  const hasOperation = operations.includes(acl.operation);

  const isCluster = acl.resource === "CLUSTER";
  const resource: Pick<ACL, "name" | "pattern"> = isCluster
    ? { name: "", pattern: "LITERAL" }
    : { name: name.value ?? "", pattern: acl.pattern };
  const body: ACL = { ...acl, ...resource, principal: principal.value ?? "", host: host.value ?? "" };
  const ready = body.principal && hasOperation && (body.name || isCluster) && valid(host);
  const looksLikePrefix = body.pattern === "LITERAL" && /.[._*-]$/.test(body.name);

  return (
    <ChangeDialog
      title="Add ACL"
      action="Add"
      onClose={onClose}
      onDone={onDone}
      fields={["principal", "name", "host"]}
      change={ready ? { method: "POST", path: api(id, "/acls"), body } : undefined}
    >
      {(dryRun) => (
        <>
          <TextField
            label="Principal"
            hint="A user name, or * for all users"
            input={principal}
            error={fieldError(dryRun, "principal")}
            data-first
          />
          <div className="fields">
            <Field label="Permission">
              <select
                className="input"
                value={acl.permission}
                onChange={(e) => update({ permission: e.target.value as ACL["permission"] })}
              >
                <option value="ALLOW">Allow</option>
                <option value="DENY">Deny</option>
              </select>
            </Field>
            <Field label="Operation">
              <select
                className="input"
                value={hasOperation ? acl.operation : ""}
                onChange={(e) => update({ operation: e.target.value as ACLOperation })}
              >
                {!hasOperation && <option value="" label="Select one" disabled />}
                {operations.map((o) => (
                  <option key={o}>{o}</option>
                ))}
              </select>
            </Field>
            <Field label="Resource">
              <select className="input" value={acl.resource} onChange={(e) => update({ resource: e.target.value as ACLResource })}>
                {resourceNames.map((r) => (
                  <option key={r} value={r}>
                    {resources[r].name}
                  </option>
                ))}
              </select>
            </Field>
          </div>
          {!isCluster && (
            <div className="fields">
              <TextField label="Name" hint="Use * to match all names" input={name} error={fieldError(dryRun, "name")} />
              <Field label="Pattern type">
                <select className="input" value={acl.pattern} onChange={(e) => update({ pattern: e.target.value as ACL["pattern"] })}>
                  <option value="LITERAL">Literal</option>
                  <option value="PREFIXED">Prefixed</option>
                </select>
              </Field>
            </div>
          )}
          {looksLikePrefix && <Note level="info">This matches only the name {body.name} itself. To match a prefix, select Prefixed.</Note>}
          <TextField
            label="Host"
            hint="An IP address or a CIDR range such as 10.0.0.0/8. Leave empty for any host"
            input={host}
            error={fieldError(dryRun, "host")}
          />
        </>
      )}
    </ChangeDialog>
  );
}
