import type { ReactNode } from "react";
import { Icon, type IconName } from "./Icon.tsx";
import css from "./Status.module.css";

/** A severity level. "none" is neutral. */
export type Level = "good" | "info" | "warning" | "bad" | "unknown" | "none";

const icons: Record<Level, IconName> = { good: "good", warning: "warn", bad: "bad", info: "info", unknown: "none", none: "none" };

/** Shows a status with a color, an icon and a label. */
export function Status({ level, children, pill = false }: { level: Level; children: ReactNode; pill?: boolean }) {
  return (
    <span className={`${css.status} ${css[level]} ${pill ? css.pill : ""}`}>
      <Icon name={icons[level]} size={14} />
      {children}
    </span>
  );
}

/** An inline notice with a severity level. */
export function Note({ level, alert = level === "bad", children }: { level: Level; alert?: boolean; children: ReactNode }) {
  return (
    <div className={`${css.note} ${css[level]}`} role={alert ? "alert" : undefined}>
      <Icon name={icons[level]} />
      <div className={css.body}>{children}</div>
    </div>
  );
}
