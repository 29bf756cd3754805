import { useState } from "react";
import { Link, useLocation } from "wouter";
import { get } from "../../api/client.ts";
import type { SchemaVersion, Subject, SubjectVersion } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { useQuery } from "../../lib/url.ts";
import { CopyButton } from "../../parts/Command.tsx";
import { Menu } from "../../parts/Menu.tsx";
import { Page, Section, Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { Tabs } from "../../parts/Tabs.tsx";
import { RecordCheck } from "./RecordCheck.tsx";
import { RegisterDialog } from "./RegisterDialog.tsx";
import { SchemaCode, SchemaDiff } from "./SchemaCode.tsx";
import css from "./Schemas.module.css";
import { formatted, subjectPath, textOf, typeLabels, useRestriction, useVersion } from "./schemas.ts";
import { CompatibilityDialog, DeleteDialog } from "./SubjectDialogs.tsx";
import { Deleted, Level, RegistryNotice } from "./SubjectTable.tsx";

/** The page of a subject: its versions, their differences and references. */
export default function SubjectPage({ subject, tab }: { subject: string; tab: string }) {
  const { id } = useCluster();
  const loaded = useLoad(subjectPath(id, subject), (signal) => get<Subject>(subjectPath(id, subject), {}, signal));

  const crumbs = <Link href={to.cluster(id, "schemas")}>Schemas</Link>;
  if (loaded.data && !loaded.error) return <Loaded subject={loaded.data} tab={tab} crumbs={crumbs} reload={loaded.reload} />;

  return (
    <Page title={subject} crumbs={crumbs}>
      {loaded.error?.code === "NOT_FOUND" ? (
        <Empty title="This subject does not exist">It may have been deleted, or the URL may be wrong.</Empty>
      ) : (
        <Show of={loaded}>{() => null}</Show>
      )}
    </Page>
  );
}

function Loaded({ subject: s, tab, crumbs, reload }: { subject: Subject; tab: string; crumbs: React.ReactNode; reload: () => void }) {
  const { id } = useCluster();
  const [query, set] = useQuery();
  const [, navigate] = useLocation();
  const [open, setOpen] = useState<"register" | "compatibility" | "version" | "subject">();
  const restriction = useRestriction(s.registry);

  const selected = s.history.find((v) => String(v.version) === query.get("version")) ?? s.history.find((v) => v.version === s.latest)!;
  const version = useVersion(s.name, selected.version);
  const close = () => setOpen(undefined);
  // The tabs keep a version that the URL names. Otherwise they follow the latest one.
  const pinned = query.has("version") ? selected.version : undefined;

  return (
    <Page
      title={s.name}
      crumbs={crumbs}
      aside={
        <>
          {s.deleted && <Deleted />}
          <span className="muted">
            {s.type && typeLabels[s.type]} · {plural(s.versions ?? 0, "version")} · <Level subject={s} />
          </span>
        </>
      }
      actions={
        <>
          {s.topic && (
            <Link className="btn" href={to.topic(id, s.topic)}>
              View topic
            </Link>
          )}
          <button type="button" className="btn primary" {...disabledBy(restriction)} onClick={() => setOpen("register")}>
            New version
          </button>
          <Menu
            label="More"
            items={[
              { name: "Change compatibility…", run: () => setOpen("compatibility"), denied: restriction },
              { name: `Delete version ${selected.version}…`, run: () => setOpen("version"), denied: restriction, danger: true },
              { name: "Delete subject…", run: () => setOpen("subject"), denied: restriction, danger: true },
            ]}
          />
        </>
      }
    >
      <RegistryNotice registry={s.registry} />
      <Tabs
        label="Subject tabs"
        tabs={[
          { name: "Schema", to: to.subject(id, s.name, pinned) },
          { name: "Compare versions", to: to.subject(id, s.name, pinned, "diff") },
          { name: "Check records", to: to.subject(id, s.name, pinned, "check") },
        ]}
      />
      {tab === "diff" ? (
        <Compare subject={s} after={selected} />
      ) : (
        <>
          <div className="row">
            <VersionSelect label="Version" subject={s} value={selected.version} onChange={(v) => set({ version: v })} />
            {tab === "check" ? (
              <span className="muted">Find out which of a topic's newest records a consumer with this version could not read.</span>
            ) : (
              version.data && <CopyButton text={formatted(version.data.schema)} label="Copy schema" />
            )}
          </div>
          <Show of={version}>
            {(v) => v && (tab === "check" ? <RecordCheck schema={textOf(v)} topic={s.topic} part={s.part} /> : <Version version={v} />)}
          </Show>
        </>
      )}
      {open === "register" && version.data && (
        <RegisterDialog subject={s.name} template={version.data} topic={s.topic} part={s.part} onClose={close} onDone={reload} />
      )}
      {open === "compatibility" && (
        <CompatibilityDialog
          subject={s.name}
          current={s.inherited ? undefined : s.compatibility}
          global={s.registry.compatibility}
          onClose={close}
          onDone={reload}
        />
      )}
      {(open === "version" || open === "subject") && (
        <DeleteDialog
          subject={s.name}
          version={open === "version" ? selected.version : undefined}
          deleted={Boolean(open === "version" ? selected.deleted : s.deleted)}
          onClose={close}
          onDone={(permanent) =>
            permanent && (open === "subject" || s.history.length === 1) ? setTimeout(() => navigate(to.cluster(id, "schemas"))) : reload()
          }
        />
      )}
    </Page>
  );
}

function VersionSelect(p: { label: string; subject: Subject; value: number; onChange: (version: string) => void }) {
  const note = (v: SubjectVersion) => (v.deleted ? " (soft-deleted)" : v.version === p.subject.latest ? " (latest)" : "");

  return (
    <select className="input" aria-label={p.label} value={p.value} onChange={(e) => p.onChange(e.target.value)}>
      {[...p.subject.history].reverse().map((v) => (
        <option key={v.version} value={v.version}>
          Version {v.version}
          {note(v)}
        </option>
      ))}
    </select>
  );
}

function Version({ version: v }: { version: SchemaVersion }) {
  const { id } = useCluster();
  const link = (ref: { subject: string; version: number }) => (
    <Link href={to.subject(id, ref.subject, ref.version)}>
      {ref.subject} v{ref.version}
    </Link>
  );

  return (
    <div className={css.split}>
      <div className="stack">
        <SchemaCode label="Schema text" text={formatted(v.schema)} />
        {v.metadata && (
          <Section title="Metadata">
            <SchemaCode label="Metadata" text={formatted(v.metadata)} />
          </Section>
        )}
        {v.ruleSet && (
          <Section title="Rule set">
            <SchemaCode label="Rule set" text={formatted(v.ruleSet)} />
          </Section>
        )}
      </div>
      <div className="stack">
        {v.problem && <Note level="warning">{v.problem}</Note>}
        <Section title="Details">
          <dl className={css.about}>
            <dt>Type</dt>
            <dd>{typeLabels[v.type ?? "AVRO"]}</dd>
            <dt>Schema ID</dt>
            <dd>{v.id}</dd>
            {v.guid && (
              <>
                <dt>GUID</dt>
                <dd className="mono">{v.guid}</dd>
              </>
            )}
          </dl>
        </Section>
        <Section title="References">
          <ul className={css.list}>
            {v.references?.map((ref) => (
              <li key={ref.name}>
                {link(ref)}{" "}
                {ref.name !== ref.subject && (
                  <>
                    <span className="muted">as</span> <code>{ref.name}</code>
                  </>
                )}
              </li>
            ))}
            {!v.references?.length && <li className="muted">None</li>}
          </ul>
        </Section>
        <Section title="Referenced by">
          <ul className={css.list}>
            {v.referencedBy.map((ref) => (
              <li key={`${ref.version}/${ref.subject}`}>{link(ref)}</li>
            ))}
            {v.referencedBy.length === 0 && <li className="muted">None</li>}
          </ul>
        </Section>
      </div>
    </div>
  );
}

/** Returns the text to compare: the schema, followed by everything else that can distinguish two versions. */
function comparable(v: SchemaVersion): string {
  return [
    formatted(v.schema),
    ...(v.references ?? []).map((r) => `// reference ${r.name}: ${r.subject} v${r.version}`),
    ...(v.metadata ? ["// metadata", formatted(v.metadata)] : []),
    ...(v.ruleSet ? ["// rule set", formatted(v.ruleSet)] : []),
  ].join("\n");
}

function Compare({ subject: s, after }: { subject: Subject; after: SubjectVersion }) {
  const [query, set] = useQuery();
  const before = s.history.find((v) => String(v.version) === query.get("from")) ?? s.history[Math.max(0, s.history.indexOf(after) - 1)]!;
  const [a, b] = [useVersion(s.name, before.version), useVersion(s.name, after.version)];

  if (s.history.length < 2) return <Empty title="Nothing to compare">This subject has only one version.</Empty>;
  return (
    <>
      <div className="row">
        <VersionSelect label="Old version" subject={s} value={before.version} onChange={(from) => set({ from })} />
        to
        <VersionSelect label="New version" subject={s} value={after.version} onChange={(version) => set({ version })} />
      </div>
      <Show of={a}>{(x) => <Show of={b}>{(y) => x && y && <SchemaDiff before={comparable(x)} after={comparable(y)} />}</Show>}</Show>
    </>
  );
}
