import { Link } from "wouter";
import type { SchemaRegistry, SubjectRow } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count } from "../../lib/format.ts";
import { Empty, PlainTable } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import css from "./Schemas.module.css";
import { typeLabels } from "./schemas.ts";
import { Name } from "../../parts/Name.tsx";

/** Lists subjects with their latest versions. */
export function SubjectTable({ subjects, partial }: { subjects: SubjectRow[]; partial?: boolean }) {
  const { id } = useCluster();
  return (
    <PlainTable
      label="Subjects"
      fixedOrder={partial}
      rows={subjects}
      columns={[
        { title: "Subject", value: (s) => s.name },
        { title: "Type", value: (s) => s.problem || (s.type && typeLabels[s.type]) },
        { title: "Versions", num: true, value: (s) => s.problem || s.versions },
        { title: "Latest", num: true, value: (s) => s.problem || s.latest },
        { title: "Schema ID", num: true, value: (s) => s.problem || s.id },
        { title: "Compatibility", value: (s) => s.problem || s.compatibility },
        { title: "Topic", value: (s) => s.topic },
      ]}
    >
      {(subject) => (
        <tr key={subject.name}>
          <td>
            <span className="row">
              <Link className={css.subject} href={to.subject(id, subject.name)}>
                {subject.name}
              </Link>
              {subject.deleted && <Deleted />}
            </span>
          </td>
          {subject.problem ? (
            <td colSpan={5} className="muted">
              {subject.problem}
            </td>
          ) : (
            <>
              <td className="nowrap">{subject.type && typeLabels[subject.type]}</td>
              <td className="num">{count(subject.versions)}</td>
              <td className="num">v{subject.latest}</td>
              <td className="num">{subject.id}</td>
              <td className="nowrap">
                <Level subject={subject} />
              </td>
            </>
          )}
          <td className="wrap">
            {subject.topic ? (
              <Link href={to.topic(id, subject.topic)}>
                <Name of={subject.topic} />
              </Link>
            ) : (
              <span className="muted">–</span>
            )}
          </td>
        </tr>
      )}
    </PlainTable>
  );
}

export const Deleted = () => (
  <Status level="warning" pill>
    soft-deleted
  </Status>
);

/** Shows the effective compatibility level of a subject. */
export function Level({ subject }: { subject: SubjectRow }) {
  if (!subject.compatibility) return <span className="muted">unknown</span>;
  return (
    <>
      {subject.compatibility}
      {subject.inherited && <span className="muted"> (default)</span>}
    </>
  );
}

/** Explains why the registry does not accept new schemas, if that is the case. */
export const RegistryNotice = ({ registry }: { registry?: SchemaRegistry }) =>
  registry?.notice ? <Note level="warning">{registry.notice}</Note> : null;

/** The empty state for a cluster without a registry. */
export function NoRegistry() {
  return (
    <Empty title="No schema registry is configured" guide="use/schema-registry">
      <p>With a schema registry, the console decodes and produces Avro, Protobuf and JSON Schema records, and manages their schemas.</p>
      <p>
        To run the built-in registry, set <code>schema.registry.listener=http://localhost:8081</code> and restart the node.
      </p>
      <p>
        To use an external one, set <code>console.schema.registry.url</code> or <code>KAFKA_CLUSTERS_0_SCHEMAREGISTRY</code>, pass{" "}
        <code>--schema-registry</code> to <code>brolga console</code>, or enter its URL when you add a cluster.
      </p>
    </Empty>
  );
}
