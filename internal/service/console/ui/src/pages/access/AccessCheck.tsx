import { get } from "../../api/client.ts";
import type { Access, ACLOperation, ACLResource, AccessVerdict } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { parsePrincipal, read } from "../../lib/parse.ts";
import { useQuery } from "../../lib/url.ts";
import { Command } from "../../parts/Command.tsx";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Field } from "../../parts/Field.tsx";
import { Show } from "../../parts/Page.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { TrimmedInput } from "../../parts/TextField.tsx";
import { hostLabel, resourceNames, resources } from "./resources.ts";

/** Shows which principals are authorized for an operation, and why. The topic prop fixes the resource. */
export function AccessCheck({ topic }: { topic?: string }) {
  const [query, set] = useQuery();

  const resource = topic ? "TOPIC" : ((query.get("resource") ?? "TOPIC") as ACLResource);
  const choices = resources[resource]?.operations ?? [];
  const requested = query.get("operation") as ACLOperation | null;
  // The URL may name an operation that does not apply to the resource.
  const operation = requested && choices.includes(requested) ? requested : (choices[0] ?? "READ");

  const name = topic ?? query.get("name") ?? "";
  const user = query.get("user") ?? "";
  const principal = read(user, parsePrincipal);
  const groups = query.get("groups") ?? "";
  const host = query.get("host") ?? "";

  return (
    <>
      <div className="fields" role="group" aria-label="Access check" style={{ maxWidth: 1024 }}>
        {!topic && (
          <Field label="Resource">
            <select className="input" value={resource} onChange={(e) => set({ resource: e.target.value, operation: null })}>
              {resourceNames.map((r) => (
                <option key={r} value={r}>
                  {resources[r].name}
                </option>
              ))}
            </select>
          </Field>
        )}
        {!topic && resource !== "CLUSTER" && <TrimmedField label="Name" value={name} onChange={(v) => set({ name: v }, true)} />}
        <Field label="Operation">
          <select className="input" value={operation} onChange={(e) => set({ operation: e.target.value })}>
            {choices.map((o) => (
              <option key={o}>{o}</option>
            ))}
          </select>
        </Field>
        <TrimmedField label="Principal" hint="Leave empty for all principals" value={user} onChange={(v) => set({ user: v }, true)} />
        {user && (
          <TrimmedField label="Groups" hint="From the token, comma-separated" value={groups} onChange={(v) => set({ groups: v }, true)} />
        )}
        <TrimmedField label="Host" hint="Leave empty for any host" value={host} onChange={(v) => set({ host: v }, true)} />
      </div>
      {principal.error ? (
        <Note level="bad">{principal.error}</Note>
      ) : name || resource === "CLUSTER" ? (
        <AccessResults
          resource={resource}
          name={name}
          operation={operation}
          user={principal.value ?? ""}
          groups={user && groups}
          host={host}
        />
      ) : (
        <p className="muted">Enter a resource name to see which principals are authorized.</p>
      )}
    </>
  );
}

function TrimmedField({ label, hint, ...input }: { label: string; hint?: string; value: string; onChange: (value: string) => void }) {
  return (
    <Field label={label} hint={hint}>
      <TrimmedInput {...input} />
    </Field>
  );
}

function AccessResults({
  resource,
  name,
  operation,
  user,
  groups,
  host,
}: {
  resource: ACLResource;
  name: string;
  operation: ACLOperation;
  user: string;
  groups: string;
  host: string;
}) {
  const { id } = useCluster();
  const query = { resource, name, operation, principal: user, groups, host };
  const loaded = useLoad(JSON.stringify([id, query]), (signal) => get<Access>(api(id, "/access"), query, signal));

  return (
    <Show of={loaded}>
      {(access) => (
        <>
          {!access.complete && (
            <Note level="warning">
              This cluster does not expose super.users or allow.everyone.if.no.acl.found. These settings may grant more access than is shown
              here.
            </Note>
          )}
          {access.dependsOnGroups && !groups && (
            <Note level="warning">
              Access also depends on the groups in a user's token. Enter a principal and its groups to include them.
            </Note>
          )}
          <DataTable
            label="Authorization results"
            columns={columns(access.complete)}
            total={access.verdicts.length}
            row={(i) => access.verdicts[i]}
            rowKey={(v) => `${v.principal} ${v.host}`}
            minWidth={820}
          />
          {resource === "TOPIC" && operation === "READ" && <p className="muted">A consumer also needs READ on its group.</p>}
          <Command text={access.command} />
        </>
      )}
    </Show>
  );
}

function Result({ verdict, complete }: { verdict: AccessVerdict; complete: boolean }) {
  if (verdict.allowed) return <Status level="good">allowed</Status>;
  return complete ? <Status level="bad">denied</Status> : <Status level="warning">denied unless super user</Status>;
}

const principalLabel = (v: AccessVerdict) => (v.principal === "User:*" ? "All other users" : v.principal);

/** If the authorizer settings are unknown, a principal that the ACLs deny may still be a super user. */
const columns = (complete: boolean): Column<AccessVerdict>[] => [
  {
    id: "principal",
    title: "Principal",
    width: "minmax(140px, 1fr)",
    value: principalLabel,
    cell: (v) => <span title={v.principal}>{principalLabel(v)}</span>,
  },
  {
    id: "host",
    title: "Host",
    width: "80px",
    value: (v) => hostLabel(v.host),
    cell: (v) => (v.host === "*" ? <span className="muted">any</span> : v.host),
  },
  {
    id: "verdict",
    title: "Result",
    width: complete ? "100px" : "210px",
    value: (v) => (v.allowed ? "allowed" : "denied"),
    cell: (v) => <Result verdict={v} complete={complete} />,
  },
  {
    id: "why",
    title: "Reason",
    width: "minmax(340px, 3fr)",
    value: (v) => v.sentence,
    cell: (v) => <span title={v.sentence}>{v.sentence}</span>,
  },
];
