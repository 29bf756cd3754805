import { useState } from "react";
import { Link } from "wouter";
import type { Affected, Finding } from "../api/types.ts";
import { to, useCluster } from "../lib/cluster.ts";
import { count } from "../lib/format.ts";
import { navItems } from "../shell/Sidebar.tsx";
import { CommandLine } from "./Command.tsx";
import css from "./Findings.module.css";
import { Icon, type IconName } from "./Icon.tsx";
import { Status } from "./Status.tsx";

const severities = { bad: "Critical", warning: "Warning", unknown: "Unknown", info: "Note", good: "OK" };
const initialLinks = 4;

/** Shows each finding as a card: one sentence, links to what it affects, a command and collapsed details. */
export function Findings({ findings }: { findings: Finding[] }) {
  return (
    <ul className={css.cards} aria-label="Findings">
      {findings.map((f) => (
        <Card key={`${f.code}/${f.producer}`} finding={f} />
      ))}
    </ul>
  );
}

function Card({ finding: f }: { finding: Finding }) {
  const { id } = useCluster();
  const [expanded, setExpanded] = useState(false);
  const links = expanded ? f.affects : f.affects.slice(0, initialLinks);
  const more = f.affects.length - links.length + (f.omitted ?? 0);
  return (
    <li className={css.card} data-level={f.status}>
      <div className={css.head}>
        <strong>{f.brief ? `${f.brief}.` : f.sentence}</strong>
        <Status level={f.status} pill>
          {severities[f.status]}
        </Status>
      </div>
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
      <CommandLine text={f.command ?? ""} />
      {(f.brief || f.fix) && (
        <details>
          <summary>{f.brief ? "Cause and remedy" : "Remedy"}</summary>
          {f.brief && <p>{f.sentence}</p>}
          <p>{f.fix}</p>
        </details>
      )}
    </li>
  );
}

function describe(cluster: string, { kind, name }: Affected): [href: string, icon: IconName, label: string] {
  if (kind === "broker") return [to.broker(cluster, Number(name)), "brokers", `Broker ${name}`];
  if (kind === "topic") return [to.topic(cluster, name, "partitions"), "topics", name];
  if (kind === "group") return [to.group(cluster, name), "groups", name];
  const item = navItems.find((p) => p.page === name);
  return [to.cluster(cluster, name), item?.icon ?? "right", item?.name ?? name];
}
