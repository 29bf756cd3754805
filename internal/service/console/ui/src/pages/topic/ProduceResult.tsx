import { Fragment, useEffect, useState } from "react";
import { Link } from "wouter";
import type { Produced } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { useQuery } from "../../lib/url.ts";
import { Icon } from "../../parts/Icon.tsx";
import css from "./Messages.module.css";
import type { View } from "./messageQuery.ts";

/** The maximum number of partitions listed individually. */
const maxListed = 12;
/** How long the list has to show new records before the line says that it does not. */
const graceMs = 1000;

interface Props {
  topic: string;
  view: View;
  result: Produced;
  /** How many of the records are in the list. */
  listed: number;
}

/** Says in one line where records were just written, and whether the list lacks them. Each result needs its own instance. */
export function ProduceResult({ topic, view, result, listed }: Props) {
  const { id } = useCluster();
  const [query, setQuery] = useQuery();
  const [waited, setWaited] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setWaited(true), graceMs);
    return () => clearTimeout(timer);
  }, []);

  const ranges = result.partitions;
  const only = ranges.length === 1 ? ranges[0] : undefined;
  const offsets = only && (only.count === 1 ? `offset ${count(only.first)}` : `offsets ${count(only.first)} to ${count(only.last)}`);
  const links = ranges.map(({ partition, first }, i) => (
    <Fragment key={partition}>
      {i > 0 && ", "}
      <Link href={to.record(id, topic, partition, first) + (query.has("produce") ? "&produce=1" : "")}>
        {only ? `partition ${partition} at ${offsets}` : partition}
      </Link>
    </Fragment>
  ));

  const missing = waited ? result.written - listed : 0;
  const narrowed = view.position !== "newest" || view.partitions.length > 0 || Boolean(view.q || view.filter || view.until);
  const showNewest = () => setQuery({ from: null, offset: null, time: null, until: null, partitions: null, q: null, filter: null });

  return (
    <p className={css.result} data-failed={result.failed > 0 || undefined}>
      <Icon name={result.failed > 0 ? "warn" : "good"} size={14} /> {result.failed > 0 && "Only "}
      {plural(result.written, "record")} written to{" "}
      {ranges.length > maxListed ? plural(ranges.length, "partition") : [only ? "" : "partitions ", ...links]}.{" "}
      {missing > 0 && (
        <span className="muted">
          {listed > 0 ? `The list shows ${count(listed)} of them.` : "Not in this list."}{" "}
          {narrowed && (
            <button type="button" className="btn small" onClick={showNewest}>
              Show newest
            </button>
          )}
        </span>
      )}
    </p>
  );
}
