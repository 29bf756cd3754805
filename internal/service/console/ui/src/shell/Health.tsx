import type { ReactNode } from "react";
import { Link, useLocation } from "wouter";
import { useConnection, useLive, usePaused } from "../api/live.ts";
import type { ClusterList, Overview } from "../api/types.ts";
import { to, useCluster } from "../lib/cluster.ts";
import { plural, recent } from "../lib/format.ts";
import { causes, displayedHealth, type Liveness, staleReason } from "../lib/health.ts";
import { usePhone } from "../lib/phone.ts";
import { useSettings } from "../lib/settings.ts";
import { Note, Status } from "../parts/Status.tsx";
import css from "./Shell.module.css";

/** Subscribes to the health of the selected cluster. asOf is the time of its metadata. */
export function useLiveness(): Liveness & { asOf?: number } {
  const connection = useConnection();
  const paused = usePaused();
  const { id } = useCluster();
  // The last known state of a cluster that has been removed is not stale data.
  const removed = useLive<ClusterList>({ kind: "clusters" }).data?.clusters.every((c) => c.id !== id);
  const { data, error } = useLive<Overview>(id && !removed ? { kind: "overview", cluster: id } : undefined);
  const disconnected = connection === "lost" || connection === "stalled";
  return { disconnected, paused, error: error?.message, verdict: data?.verdict, asOf: data?.verdict.staleSince ?? data?.asOf };
}

/** The health summary in the top bar. The overview shows it in full instead. */
export function HealthBanner() {
  const { id } = useCluster();
  const [path] = useLocation();
  const phone = usePhone();
  const liveness = useLiveness();

  const health = displayedHealth(liveness);
  // displayedHealth returns the verdict itself unless it is outdated, in which case its findings are too.
  const findings = health === liveness.verdict ? (liveness.verdict?.findings ?? []) : [];
  const [first, ...others] = causes(findings).filter((f) => f.status !== "info");
  if (!health || path === to.cluster(id, "overview")) return null;

  let summary = phone && health.status === "good" ? "Healthy" : health.sentence;
  if (first) summary = others.length > 0 ? `${first.brief}, and ${plural(others.length, "more problem")}` : `${first.brief}.`;

  return (
    <Link href={to.cluster(id, "overview")} className={`clip ${css.verdict}`} aria-live="polite" title={health.sentence}>
      <Status level={health.status} pill>
        <span className="clip">{summary}</span>
      </Status>
    </Link>
  );
}

/** Explains the missing sizes on a cluster that hides its log directories. */
export function HiddenSizes() {
  const hidden = useLiveness().verdict?.unchecked?.includes("log directories");
  return hidden && <p className="muted">Disks and sizes are unknown, because the cluster hides its log directories from this user.</p>;
}

/** Adds a notice and removes all green indicators while the page shows the last known state. */
export function StaleGuard({ children }: { children: ReactNode }) {
  const liveness = useLiveness();
  const { zone } = useSettings();
  const reason = staleReason(liveness);
  return (
    <div className={css.guard} data-stale-page={reason ? "" : undefined}>
      {reason && (
        <div className={css.staleNotice} role="status">
          <Note level="unknown">
            <strong>Stale data.</strong> {reason}
            {liveness.asOf ? ` Last update: ${recent(liveness.asOf, zone)}.` : ""}
          </Note>
        </div>
      )}
      {children}
    </div>
  );
}
