import type { ReactNode } from "react";
import type { BrokerState } from "../api/types.ts";
import { recent } from "../lib/format.ts";
import { useSettings } from "../lib/settings.ts";
import { Status } from "./Status.tsx";
import css from "./Status.module.css";

/** Shows a sampled value. If staleSince is set, the value is marked as stale. It is the time of the last sample, or 0 if there is none. */
export function Sampled({ staleSince, children }: { staleSince: number | undefined; children: ReactNode }) {
  const { zone } = useSettings();
  if (staleSince === undefined) return children;

  const label = staleSince > 0 ? `Stale: last updated ${recent(staleSince, zone)}` : "Incomplete: no current data";
  const hasValue = children !== "–";
  const qualifier = staleSince > 0 ? "stale" : "partial";
  return (
    <span className={css.stale} title={label} data-stale>
      {hasValue && children} <small aria-hidden>{hasValue ? qualifier : "no data"}</small>
      <span className="sr"> ({label})</span>
    </span>
  );
}

export const brokerStateLabel = (state: BrokerState) => (state === "down" ? "offline" : state);

/** The observed state of a broker. mode says why it is out of service, if it is. */
export function BrokerStatus({ state, mode, pill = false }: { state: BrokerState; mode?: string; pill?: boolean }) {
  if (mode && state === "online") {
    return (
      <Status level="info" pill={pill}>
        {mode}
      </Status>
    );
  }

  const problemLevel = state === "fenced" ? "warning" : "bad";
  return (
    <Status level={state === "online" ? "good" : problemLevel} pill={pill}>
      {brokerStateLabel(state)}
    </Status>
  );
}
