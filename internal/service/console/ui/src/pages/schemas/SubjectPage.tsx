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
  if (loaded.data && !loaded.error) return <LoadedSubject subject={loaded.data} tab={tab} crumbs={crumbs} reload={loaded.reload} />;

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

function LoadedSubject({ subject, tab, crumbs, reload }: { subject: Subject; tab: string; crumbs: React.ReactNode; reload: () => void }) {
  const { id } = useCluster();
  const [query, set] = useQuery();
  const [, navigate] = useLocation();
  const [dialog, setDialog] = useState<"register" | "compatibility" | "version" | "subject">();
  const restriction = useRestriction(subject.registry);

  const selected =
    subject.history.find((v) => String(v.version) === query.get("version")) ?? subject.history.find((v) => v.version === subject.latest)!;
  const version = useVersion(subject.name, selected.version);
  // The tabs keep a version that the URL names. Otherwise they follow the latest one.
  const pinned = query.has("version") ? selected.version : undefined;

  const close = () => setDialog(undefined);
  const onDeleted = (permanent: boolean) => {
    const subjectIsGone = permanent && (dialog === "subject" || subject.history.length === 1);
    if (subjectIsGone) setTimeout(() => navigate(to.cluster(id, "schemas")));
    else reload();
  };

  return (
    <Page
      title={subject.name}
      crumbs={crumbs}
      aside={
        <>
          {subject.deleted && <Deleted />}
          <span className="muted">
            {subject.type && typeLabels[subject.type]} · {plural(subject.versions ?? 0, "version")} · <Level subject={subject} />
          </span>
        </>
      }
      actions={
        <>
          {subject.topic && (
            <Link className="btn" href={to.topic(id, subject.topic)}>
              View topic
            </Link>
          )}
          <button type="button" className="btn primary" {...disabledBy(restriction)} onClick={() => setDialog("register")}>
            New version
          </button>
          <Menu
            label="More"
            items={[
              { name: "Change compatibility…", run: () => setDialog("compatibility"), denied: restriction },
              { name: `Delete version ${selected.version}…`, run: () => setDialog("version"), denied: restriction, danger: true },
              { name: "Delete subject…", run: () => setDialog("subject"), denied: restriction, danger: true },
            ]}
          />
        </>
      }
    >
      <RegistryNotice registry={subject.registry} />
      <Tabs
        label="Subject tabs"
        tabs={[
          { name: "Schema", to: to.subject(id, subject.name, pinned) },
          { name: "Compare versions", to: to.subject(id, subject.name, pinned, "diff") },
          { name: "Check records", to: to.subject(id, subject.name, pinned, "check") },
        ]}
      />
      {tab === "diff" ? (
        <Compare subject={subject} after={selected} />
      ) : (
        <>
          <div className="row">
            <VersionSelect label="Version" subject={subject} value={selected.version} onChange={(v) => set({ version: v })} />
            {tab === "check" ? (
              <span className="muted">Find out which of a topic's newest records a consumer with this version could not read.</span>
            ) : (
              version.data && <CopyButton text={formatted(version.data.schema)} label="Copy schema" />
            )}
          </div>
          <Show of={version}>
            {(v) =>
              v &&
              (tab === "check" ? <RecordCheck schema={textOf(v)} topic={subject.topic} part={subject.part} /> : <Version version={v} />)
            }
          </Show>
        </>
      )}
      {dialog === "register" && version.data && (
        <RegisterDialog
          subject={subject.name}
          template={version.data}
          topic={subject.topic}
          part={subject.part}
          onClose={close}
          onDone={reload}
        />
      )}
      {dialog === "compatibility" && (
        <CompatibilityDialog
          subject={subject.name}
          current={subject.inherited ? undefined : subject.compatibility}
          global={subject.registry.compatibility}
          onClose={close}
          reload={reload}
        />
      )}
      {(dialog === "version" || dialog === "subject") && (
        <DeleteDialog
          subject={subject.name}
          version={dialog === "version" ? selected.version : undefined}
          deleted={Boolean(dialog === "version" ? selected.deleted : subject.deleted)}
          onClose={close}
          onDone={onDeleted}
        />
      )}
    </Page>
  );
}

interface VersionSelectProps {
  label: string;
  subject: Subject;
  value: number;
  onChange: (version: string) => void;
}

function VersionSelect({ label, subject, value, onChange }: VersionSelectProps) {
  const note = ({ version, deleted }: SubjectVersion) => {
    if (deleted) return " (soft-deleted)";
    return version === subject.latest ? " (latest)" : "";
  };

  return (
    <select className="input" aria-label={label} value={value} onChange={(e) => onChange(e.target.value)}>
      {[...subject.history].reverse().map((v) => (
        <option key={v.version} value={v.version}>
          Version {v.version}
          {note(v)}
        </option>
      ))}
    </select>
  );
}

function Version({ version }: { version: SchemaVersion }) {
  const { id } = useCluster();
  const link = (ref: { subject: string; version: number }) => (
    <Link href={to.subject(id, ref.subject, ref.version)}>
      {ref.subject} v{ref.version}
    </Link>
  );

  return (
    <div className={css.split}>
      <div className="stack">
        <SchemaCode label="Schema text" text={formatted(version.schema)} />
        {version.metadata && (
          <Section title="Metadata">
            <SchemaCode label="Metadata" text={formatted(version.metadata)} />
          </Section>
        )}
        {version.ruleSet && (
          <Section title="Rule set">
            <SchemaCode label="Rule set" text={formatted(version.ruleSet)} />
          </Section>
        )}
      </div>
      <div className="stack">
        {version.problem && <Note level="warning">{version.problem}</Note>}
        <Section title="Details">
          <dl className={css.about}>
            <dt>Type</dt>
            <dd>{typeLabels[version.type ?? "AVRO"]}</dd>
            <dt>Schema ID</dt>
            <dd>{version.id}</dd>
            {version.guid && (
              <>
                <dt>GUID</dt>
                <dd className="mono">{version.guid}</dd>
              </>
            )}
          </dl>
        </Section>
        <Section title="References">
          <ul className={css.list}>
            {version.references?.map((ref) => (
              <li key={ref.name}>
                {link(ref)}{" "}
                {ref.name !== ref.subject && (
                  <>
                    <span className="muted">as</span> <code>{ref.name}</code>
                  </>
                )}
              </li>
            ))}
            {!version.references?.length && <li className="muted">None</li>}
          </ul>
        </Section>
        <Section title="Referenced by">
          <ul className={css.list}>
            {version.referencedBy.map((ref) => (
              <li key={`${ref.version}/${ref.subject}`}>{link(ref)}</li>
            ))}
            {version.referencedBy.length === 0 && <li className="muted">None</li>}
          </ul>
        </Section>
      </div>
    </div>
  );
}

/** Returns the text to compare: the schema, followed by everything else that can distinguish two versions. */
function comparable(version: SchemaVersion): string {
  return [
    formatted(version.schema),
    ...(version.references ?? []).map((r) => `// reference ${r.name}: ${r.subject} v${r.version}`),
    ...(version.metadata ? ["// metadata", formatted(version.metadata)] : []),
    ...(version.ruleSet ? ["// rule set", formatted(version.ruleSet)] : []),
  ].join("\n");
}

function Compare({ subject, after }: { subject: Subject; after: SubjectVersion }) {
  const [query, set] = useQuery();
  const requested = subject.history.find((v) => String(v.version) === query.get("from"));
  const before = requested ?? subject.history[Math.max(0, subject.history.indexOf(after) - 1)]!; // by default, the previous version
  const loadedBefore = useVersion(subject.name, before.version);
  const loadedAfter = useVersion(subject.name, after.version);

  if (subject.history.length < 2) return <Empty title="Nothing to compare">This subject has only one version.</Empty>;
  return (
    <>
      <div className="row">
        <VersionSelect label="Old version" subject={subject} value={before.version} onChange={(from) => set({ from })} />
        to
        <VersionSelect label="New version" subject={subject} value={after.version} onChange={(version) => set({ version })} />
      </div>
      <Show of={loadedBefore}>
        {(older) => (
          <Show of={loadedAfter}>{(newer) => older && newer && <SchemaDiff before={comparable(older)} after={comparable(newer)} />}</Show>
        )}
      </Show>
    </>
  );
}
