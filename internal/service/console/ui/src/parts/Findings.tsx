import { useState } from "react";
import { Link } from "wouter";
import type { Affected, Finding } from "../api/types.ts";
import { to, useCluster } from "../lib/cluster.ts";
import { count, duration, recent } from "../lib/format.ts";
import { causes } from "../lib/health.ts";
import { useSettings } from "../lib/settings.ts";
import { describeEntity, entityOfQuery } from "../pages/quotas/quotas.ts";
import { navItems } from "../shell/Sidebar.tsx";
import { CommandLine } from "./Command.tsx";
import css from "./Findings.module.css";
import { Icon, type IconName } from "./Icon.tsx";
import { Status } from "./Status.tsx";

const severities = { bad: "Critical", warning: "Warning", unknown: "Unknown", info: "Notice", good: "OK" };
const priorities = { ...severities, warning: "Serious", info: "Recommended" };
const initialLinks = 4;

/** Shows a card for each cause, with its start time, links to what it affects, and the findings that follow from it. */
export function Findings({ findings, recommendations }: { findings: Finding[]; recommendations?: boolean }) {
  return (
    <ul className={css.cards} aria-label={recommendations ? "Recommendations" : "Findings"}>
      {causes(findings).map((f) => (
        <Card
          key={`${f.code}/${recommendations ? f.brief : f.producer}/${f.group}`}
          finding={f}
          consequences={findings.filter((c) => c.causedBy === f.code)}
          labels={recommendations ? priorities : severities}
        />
      ))}
    </ul>
  );
}

function Card({ finding, consequences, labels }: { finding: Finding; consequences: Finding[]; labels: typeof severities }) {
  const { zone } = useSettings();
  const level = consequences.some((consequence) => consequence.status === "bad") ? "bad" : finding.status;

  return (
    <li className={css.card} data-level={level}>
      <div className={css.head}>
        <strong>{finding.brief ? `${finding.brief}.` : finding.sentence}</strong>
        {finding.since && <span className={css.since}>since {recent(finding.since, zone).slice(0, -3)}</span>}
        <Status level={level} pill>
          {labels[level]}
        </Status>
      </div>
      {finding.brief && !finding.waiting && <p>{finding.sentence}</p>}
      <Links finding={finding} />
      {consequences.length > 0 && (
        <div className={css.consequences} role="group" aria-label="Consequences">
          <span className="muted">Consequences</span>
          {consequences.map((consequence) => (
            <details key={consequence.code}>
              <summary>{consequence.brief}</summary>
              <p>
                {consequence.sentence} {consequence.fix}
              </p>
              <Links finding={consequence} />
            </details>
          ))}
        </div>
      )}
      {(finding.fix || finding.command) && (
        <details open={finding.waiting?.some((p) => p.deleted)}>
          <summary>What to do</summary>
          {finding.fix && <p>{finding.fix}</p>}
          <CommandLine text={finding.command ?? ""} />
          {finding.steps?.map((step) =>
            step.startsWith("#") ? <p key={step}>{step.slice(2)}</p> : <CommandLine key={step} text={step} />,
          )}
        </details>
      )}
    </li>
  );
}

function Links({ finding }: { finding: Finding }) {
  const { id } = useCluster();
  const [expanded, setExpanded] = useState(false);

  const links = expanded ? finding.affects : finding.affects.slice(0, initialLinks);
  const more = finding.affects.length - links.length + (finding.omitted ?? 0);

  return (
    <>
      {finding.waiting?.map((record, i, all) => (
        <div key={`${record.group}/${record.topic}/${record.partition}`} className={css.waiting}>
          <span>
            {record.group} at {record.topic}-{record.partition}, offset {record.offset}
          </span>
          <span>Wait: {duration(record.wait)}</span>
          <span className="muted">Limit: {record.limit < 0 ? "none" : duration(record.limit)}</span>
          {record.deleted && <Status level="warning">Deleted unread: up to {count(record.deleted)}</Status>}
          <Link
            className="btn small"
            href={`${to.record(id, record.topic, record.partition, record.offset)}&message=${record.partition}-${record.offset}`}
          >
            View record
          </Link>
          {record.skippable && (
            <Link className="btn small" href={`${to.group(id, record.group)}?skip=${record.topic}:${record.partition}`}>
              Skip…
            </Link>
          )}
          {/* The limit belongs to the group, so only the first of its consecutive records offers to set it. */}
          {all[i - 1]?.group !== record.group && (
            <Link className="btn small" href={`${to.group(id, record.group)}?limit=1`}>
              Set limit…
            </Link>
          )}
        </div>
      ))}
      <div className={css.links}>
        {links.map((affected) => {
          const [href, icon, label] = describe(id, affected);
          return (
            <Link key={href} href={href} className={css.chip}>
              <Icon name={icon} size={13} />
              {label}
            </Link>
          );
        })}
        {finding.producer && (
          <Link href={to.transaction(id, finding.producer)} className={css.chip}>
            <Icon name="transactions" size={13} />
            View transaction
          </Link>
        )}
        {more > 0 && (
          <button type="button" className="btn quiet small" disabled={expanded} onClick={() => setExpanded(true)}>
            and {count(more)} more
          </button>
        )}
      </div>
    </>
  );
}

function describe(cluster: string, { kind, name }: Affected): [href: string, icon: IconName, label: string] {
  if (kind === "broker") return [to.broker(cluster, Number(name)), "brokers", `Broker ${name}`];
  if (kind === "topic") return [to.topic(cluster, name, "partitions"), "topics", name];
  if (kind === "group") return [to.group(cluster, name), "groups", name];
  if (kind === "jobs") return [`${to.group(cluster, name)}/jobs`, "groups", `View jobs of ${name}`];
  if (kind === "letters") return [to.topic(cluster, name, "dead-letters"), "topics", `View letters in ${name}`];
  if (kind === "record") {
    const [topic = "", partition, offset = ""] = name.split("/");
    const href = `${to.record(cluster, topic, Number(partition), offset)}&message=${partition}-${offset}`;
    return [href, "topics", `View offset ${offset} of ${topic}-${partition}`];
  }
  if (kind === "quota") {
    return [`${to.cluster(cluster, "quotas")}?${name}`, "quotas", `Quota of ${describeEntity(entityOfQuery(new URLSearchParams(name)))}`];
  }

  const item = navItems.find((p) => p.page === name);
  return [to.cluster(cluster, name), item?.icon ?? "right", item?.name ?? name];
}
