import { useLocation } from "wouter";
import type { Cluster as ClusterRow } from "../api/types.ts";
import { setPaused, usePaused } from "../api/live.ts";
import { to, useCluster } from "../lib/cluster.ts";
import { change, useSettings } from "../lib/settings.ts";
import { Icon } from "../parts/Icon.tsx";
import { HealthBanner } from "./Health.tsx";
import css from "./Shell.module.css";

const nextTheme = { auto: "light", light: "dark", dark: "auto" } as const;
const themeIcons = { auto: "auto", light: "sun", dark: "moon" } as const;

export function TopBar({ clusters, onMenu, onPalette }: { clusters: ClusterRow[]; onMenu: () => void; onPalette: () => void }) {
  const cluster = useCluster();
  const [, navigate] = useLocation();
  const { theme, zone } = useSettings();
  const paused = usePaused();

  return (
    <header className={css.bar}>
      <button type="button" className={`btn quiet ${css.burger}`} aria-label="Menu" onClick={onMenu}>
        <Icon name="menu" />
      </button>
      <select
        className={`input ${css.cluster}`}
        aria-label="Cluster"
        value={cluster.id}
        onChange={(e) => navigate(to.cluster(e.target.value))}
      >
        {!clusters.some((c) => c.id === cluster.id) && <option value={cluster.id} label="–" disabled />}
        {clusters.map((c) => (
          <option key={c.id} value={c.id}>
            {c.name}
            {c.status === "offline" ? " (offline)" : ""}
          </option>
        ))}
      </select>
      <div className={css.health}>
        <HealthBanner />
      </div>
      <div className={css.tools}>
        <button type="button" className={`btn ${css.palette}`} onClick={onPalette} aria-keyshortcuts="Control+K">
          <Icon name="search" />{" "}
          <span className={css.wideOnly}>
            Go to… <kbd>Ctrl K</kbd>
          </span>
          <span className="sr">Search</span>
        </button>
        <button
          type="button"
          className="btn quiet"
          aria-pressed={paused}
          title={paused ? "Resume live updates" : "Pause live updates"}
          aria-label="Pause live updates"
          onClick={() => setPaused(!paused)}
        >
          <Icon name={paused ? "play" : "pause"} />
        </button>
        <button
          type="button"
          className="btn quiet"
          title="Switch between UTC and local time"
          onClick={() => change({ zone: zone === "UTC" ? "local" : "UTC" })}
        >
          {zone === "UTC" ? "UTC time" : "Local time"}
        </button>
        <button
          type="button"
          className="btn quiet"
          title={`Theme: ${theme}`}
          aria-label={`Theme: ${theme}`}
          onClick={() => change({ theme: nextTheme[theme] })}
        >
          <Icon name={themeIcons[theme]} />
        </button>
      </div>
    </header>
  );
}
