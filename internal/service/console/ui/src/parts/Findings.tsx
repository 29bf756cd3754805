import { useState } from "react";
import { Link } from "wouter";
import type { Affected, Finding } from "../api/types.ts";
import { to, useCluster } from "../lib/cluster.ts";
import { count, duration, recent } from "../lib/format.ts";
import { causes } from "../lib/health.ts";
import { useSettings } from "../lib/settings.ts";
import { navItems } from "../shell/Sidebar.tsx";
import { CommandLine } from "./Command.tsx";
import css from "./Findings.module.css";
import { Icon, type IconName } from "./Icon.tsx";
import { Status } from "./Status.tsx";

const severities = { bad: "Critical", warning: "Warning", unknown: "Unknown", info: "Note", good: "OK" };
const initialLinks = 4;

/** Shows a card for each cause, with its start time, links to what it affects, and the findings that follow from it. */
export function Findings({ findings }: { findings: Finding[] }) {
  return (
    <ul className={css.cards} aria-label="Findings">
      {causes(findings).map((f) => (
        <Card key={`${f.code}/${f.producer}/${f.group}`} finding={f} consequences={findings.filter((c) => c.causedBy === f.code)} />
      ))}
    </ul>
  );
}

function Card({ finding: f, consequences }: { finding: Finding; consequences: Finding[] }) {
  const { zone } = useSettings();
  const level = consequences.some((c) => c.status === "bad") ? "bad" : f.status;

  return (
    <li className={css.card} data-level={level}>
      <div className={css.head}>
        <strong>{f.brief ? `${f.brief}.` : f.sentence}</strong>
        {f.since && <span className={css.since}>since {recent(f.since, zone).slice(0, -3)}</span>}
        <Status level={level} pill>
          {severities[level]}
        </Status>
      </div>
      {f.brief && !f.waiting && <p>{f.sentence}</p>}
      <Links finding={f} />
      {consequences.length > 0 && (
        <div className={css.consequences} role="group" aria-label="Consequences">
          <span className="muted">Consequences</span>
          {consequences.map((c) => (
            <details key={c.code}>
              <summary>{c.brief}</summary>
              <p>
                {c.sentence} {c.fix}
              </p>
              <Links finding={c} />
            </details>
          ))}
        </div>
      )}
      {(f.fix || f.command) && (
        <details open={f.waiting?.some((p) => p.deleted)}>
          <summary>What to do</summary>
          {f.fix && <p>{f.fix}</p>}
          <CommandLine text={f.command ?? ""} />
        </details>
      )}
    </li>
  );
}

function Links({ finding: f }: { finding: Finding }) {
  const { id } = useCluster();
  const [expanded, setExpanded] = useState(false);

  const links = expanded ? f.affects : f.affects.slice(0, initialLinks);
  const more = f.affects.length - links.length + (f.omitted ?? 0);

  return (
    <>
      {f.waiting?.map((p, i, all) => (
        <div key={`${p.group}/${p.topic}/${p.partition}`} className={css.waiting}>
          <span>
            {p.group} at {p.topic}-{p.partition}, offset {p.offset}
          </span>
          <span>Wait: {duration(p.wait)}</span>
          <span className="muted">Limit: {p.limit < 0 ? "none" : duration(p.limit)}</span>
          {p.deleted && <Status level="warning">Deleted unread: up to {count(p.deleted)}</Status>}
          <Link className="btn small" href={`${to.record(id, p.topic, p.partition, p.offset)}&message=${p.partition}-${p.offset}`}>
            View record
          </Link>
          {p.skippable && (
            <Link className="btn small" href={`${to.group(id, p.group)}?skip=${p.topic}:${p.partition}`}>
              Skip…
            </Link>
          )}
          {/* The limit belongs to the group, so only the first of its consecutive records offers to set it. */}
          {all[i - 1]?.group !== p.group && (
            <Link className="btn small" href={`${to.group(id, p.group)}?limit=1`}>
              Set limit…
            </Link>
          )}
        </div>
      ))}
      <div className={css.links}>
        {links.map((a) => {
          const [href, icon, label] = describe(id, a);
          return (
            <Link key={href} href={href} className={css.chip}>
              <Icon name={icon} size={13} />
              {label}
            </Link>
          );
        })}
        {f.producer && (
          <Link href={to.transaction(id, f.producer)} className={css.chip}>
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

  const item = navItems.find((p) => p.page === name);
  return [to.cluster(cluster, name), item?.icon ?? "right", item?.name ?? name];
}
