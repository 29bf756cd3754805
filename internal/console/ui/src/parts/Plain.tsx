import type { ReactNode } from "react";
import css from "./Plain.module.css";

/** A non-virtualized table for short lists. head and children are tr elements. */
export function PlainTable({ label, head, children }: { label: string; head: ReactNode; children: ReactNode }) {
  return (
    <div className={css.wrap} tabIndex={0} role="region" aria-label={`${label}, scrollable`}>
      <table className={css.table} aria-label={label}>
        <thead>{head}</thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

/** A list of labeled values. */
export function Facts({ facts }: { facts: [ReactNode, ReactNode, string?][] }) {
  return (
    <dl className={css.facts}>
      {facts.map(([name, value, key], i) => (
        <div key={key ?? (typeof name === "string" ? name : i)}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** An empty state with a title and a suggested action. */
export function Empty({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className={css.empty}>
      <h2>{title}</h2>
      {children}
    </div>
  );
}
