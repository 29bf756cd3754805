import { useState } from "react";
import { get } from "../../api/client.ts";
import type { ACL, Denial, DenialList } from "../../api/types.ts";
import { usePaused } from "../../api/live.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useDebounced } from "../../lib/debounce.ts";
import { ago, count, time } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { age, amount } from "../../lib/order.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { useSettings } from "../../lib/settings.ts";
import { useQuery } from "../../lib/url.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Check, Search } from "../../parts/Field.tsx";
import { Page, Show } from "../../parts/Page.tsx";
import { Empty, PlainTable } from "../../parts/Plain.tsx";
import { type Level, Note, Status } from "../../parts/Status.tsx";
import css from "./Denials.module.css";
import { PresetDialog, type PresetForm } from "./PresetDialog.tsx";
import { resources } from "./resources.ts";

const refreshMs = 5000;

/** A denial with the ACL to add or remove. */
type Fix = Denial & { acl: ACL };

function resourceOf({ resource, name }: Denial): string | undefined {
  if (!resource) return resource;
  return resource === "CLUSTER" ? "the cluster" : `${resources[resource].name.toLowerCase()} ${name}`;
}

/** The page of the recent errors that the owners of clients must fix. */
export default function ClientErrorsPage() {
  return (
    <Page title="Client errors">
      <Denials label="Client errors" path="/client-errors" />
    </Page>
  );
}

/** The recent client errors of a topic or group, if it has any. */
export function OwnClientErrors(of: { topic: string } | { group: string }) {
  const list = useDenials("/client-errors", { ...of, hideConsole: true }).data;
  if (!list?.denials.length) return null;

  return (
    <details open={list.denials.some((d) => d.failing)} className={css.own}>
      <summary>Recent client errors ({count(list.matched)})</summary>
      <DenialTable label="Client errors" list={list} />
    </details>
  );
}

function useDenials(path: string, filter: Record<string, string | boolean>) {
  const url = api(useCluster().id, path);
  return useLoad(JSON.stringify([url, filter]), (signal) => get<DenialList>(url, filter, signal), usePaused() ? undefined : refreshMs);
}

/** Lists the recently denied requests, each with the ACL that it lacks or the DENY ACL that matches it. */
export function Denials({ label = "Denials", path = "/denials" }) {
  const { id } = useCluster();
  const [query, set] = useQuery();
  const [fix, setFix] = useState<Fix>();
  const [preset, setPreset] = useState<Partial<PresetForm>>();

  const filter = { q: useDebounced(query.get("q") ?? ""), hideConsole: query.has("hideConsole") };
  const loaded = useDenials(path, filter);

  if (loaded.error?.code === "UNSUPPORTED_VERSION") {
    return (
      <Note level="info">
        {loaded.error.message} {loaded.error.hint}
      </Note>
    );
  }

  return (
    <>
      <div className="row">
        <Search label="Search by client, resource or error" hint="Search" value={query.get("q") ?? ""} onChange={(q) => set({ q }, true)} />
        <Check label="Hide console requests" checked={filter.hideConsole} onChange={(on) => set({ hideConsole: on ? "1" : null })} />
      </div>
      <Show of={loaded}>
        {(list) => (
          <>
            {list.warnings.map((w) => (
              <Note key={w} level="warning">
                {w}
              </Note>
            ))}
            {list.denials.length > 0 ? (
              <DenialTable label={label} list={list} onFix={setFix} />
            ) : (
              <Empty title={`No ${list.total > 0 ? "matching" : "recent"} ${label.toLowerCase()}`} guide="reference/client-errors">
                Each node remembers the requests that it rejected in the last 24 hours, until it restarts.
              </Empty>
            )}
            {list.matched > list.denials.length && (
              <p className="muted">
                Showing the newest {count(list.denials.length)} of {count(list.matched)} entries. Refine the search to see others.
              </p>
            )}
          </>
        )}
      </Show>
      {fix?.status === "missingAcl" && (
        <AddMissing denial={fix} onClose={() => setFix(undefined)} onDone={loaded.reload} onPreset={setPreset} />
      )}
      {fix?.status === "denyAcl" && (
        <ChangeDialog
          title="Remove the DENY ACL"
          action="Remove"
          danger
          onClose={() => setFix(undefined)}
          onDone={loaded.reload}
          change={{ method: "POST", path: api(id, "/acls/remove"), body: fix.acl }}
        >
          <p>{fix.sentence}</p>
          <p>Removing this ACL affects every request that it matches. The request will also need an ACL that allows it.</p>
        </ChangeDialog>
      )}
      {preset && <PresetDialog initial={preset} onClose={() => setPreset(undefined)} onDone={loaded.reload} />}
    </>
  );
}

function DenialTable({ label, list, onFix }: { label: string; list: DenialList; onFix?: (fix: Fix) => void }) {
  const { denied } = useCluster();
  const { zone } = useSettings();

  return (
    <PlainTable
      label={label}
      fixedOrder={list.matched > list.denials.length}
      rows={list.denials}
      columns={[
        { title: "Last seen", value: (d) => age(d.last) },
        { title: "Client", value: (d) => `${d.clientId} ${d.principal} ${d.host}` },
        { title: "Error", value: (d) => `${d.error} ${d.operation ?? ""} ${resourceOf(d)}` },
        { title: "Count", num: true, value: (d) => amount(d.count) },
        { title: "Cause", value: (d) => `${causes[d.status]?.label ?? ""}${d.sentence}` },
        { title: "" },
      ]}
    >
      {({ acl, ...denial }) => (
        <tr
          key={JSON.stringify([
            denial.principal,
            denial.host,
            denial.resource,
            denial.name,
            denial.operation,
            denial.clientId,
            denial.error,
            denial.first,
          ])}
          className={css.row}
        >
          <td className="nowrap" title={`From ${time(denial.first, zone)} to ${time(denial.last, zone)}`}>
            {ago(Number(denial.last), Number(list.asOf))}
            <div>{denial.failing && <Status level="warning">Failing</Status>}</div>
          </td>
          <td className={css.text}>
            {denial.clientId}
            <div className="muted">{`${denial.principal} from ${denial.host}`}</div>
          </td>
          <td className={css.text}>
            <div className="nowrap">{denial.error}</div>
            {denial.operation ? `${denial.operation} on ${resourceOf(denial)}` : resourceOf(denial)}
            <div className="muted">{[denial.printedAs, denial.request && `${denial.request} request`].filter(Boolean).join(" · ")}</div>
          </td>
          <td className="num">{count(denial.count)}</td>
          <td className={css.text}>
            <Cause status={denial.status} />
            {denial.status !== "allowed" && <div>{denial.sentence}</div>}
          </td>
          <td className="num">
            {onFix && acl && denial.status !== "allowed" && (
              <button
                type="button"
                className="btn small"
                {...disabledBy(denied("cluster", "ALTER"))}
                onClick={() => onFix({ ...denial, acl })}
              >
                {denial.status === "missingAcl" ? "Add ACL…" : "Remove ACL…"}
              </button>
            )}
          </td>
        </tr>
      )}
    </PlainTable>
  );
}

/** Returns the preset that covers a denial, if it is one that a producer or consumer typically meets. */
function presetFor(denial: Denial): Partial<PresetForm> | undefined {
  const forms: Record<string, Partial<PresetForm>> = {
    "TOPIC DESCRIBE": { topics: denial.name },
    "TOPIC WRITE": { topics: denial.name },
    "TOPIC READ": { role: "consumer", topics: denial.name },
    "GROUP DESCRIBE": { role: "consumer", group: denial.name },
    "GROUP READ": { role: "consumer", group: denial.name },
    "TRANSACTIONAL_ID DESCRIBE": { transactionalId: denial.name },
    "TRANSACTIONAL_ID WRITE": { transactionalId: denial.name },
  };

  // The client chose the name. A separator or padding in it would change what the preset grants.
  return /[\s,]/.test(denial.name) ? undefined : forms[`${denial.resource} ${denial.operation}`];
}

interface AddMissingProps {
  denial: Fix;
  onClose: () => void;
  onDone: () => void;
  onPreset: (form: Partial<PresetForm>) => void;
}

/** Offers to add the ACL that a denied request lacks, or to continue with a preset instead. */
function AddMissing({ denial, onClose, onDone, onPreset }: AddMissingProps) {
  const { id } = useCluster();
  const [onlyHost, setOnlyHost] = useState(false);
  const preset = presetFor(denial);

  return (
    <ChangeDialog
      title="Add the missing ACL"
      action="Add"
      onClose={onClose}
      onDone={onDone}
      change={{ method: "POST", path: api(id, "/acls"), body: { ...denial.acl, host: onlyHost ? denial.host : "*" } }}
    >
      {(dryRun) => (
        <>
          <p className={css.text}>
            <strong>{dryRun.result?.message ?? denial.sentence}</strong>
          </p>
          <p>Add this ACL only if the client should have this access. Any client can cause a denial.</p>
          <Check label={`Only from host ${denial.host}`} checked={onlyHost} onChange={setOnlyHost} />
          {preset && (
            <div className="row">
              <span className="muted grow">Producers and consumers need several ACLs.</span>
              <button
                type="button"
                className="btn small"
                onClick={() => {
                  onClose();
                  onPreset({ ...preset, principal: denial.principal, host: onlyHost ? denial.host : "" });
                }}
              >
                Use a preset…
              </button>
            </div>
          )}
        </>
      )}
    </ChangeDialog>
  );
}

const causes: Record<string, { level: Level; label: string }> = {
  allowed: { level: "good", label: "Now allowed" },
  denyAcl: { level: "bad", label: "DENY ACL" },
  missingAcl: { level: "warning", label: "Missing ACL" },
};

function Cause({ status }: { status: string }) {
  const cause = causes[status];
  return cause && <Status level={cause.level}>{cause.label}</Status>;
}
