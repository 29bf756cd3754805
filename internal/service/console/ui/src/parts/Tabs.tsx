import { Link, useLocation } from "wouter";
import css from "./Tabs.module.css";

/** Navigation tabs, each with its own URL. */
export function Tabs({ label, tabs }: { label: string; tabs: { name: string; to: string }[] }) {
  const [path] = useLocation();
  const isCurrent = (to: string) => decodeURI(to.split("?")[0]!) === path || to === path;
  return (
    <nav className={css.tabs} aria-label={label}>
      {tabs.map((t) => (
        <Link
          key={t.to}
          href={t.to}
          className={`${css.tab} ${isCurrent(t.to) ? css.current : ""}`}
          aria-current={isCurrent(t.to) ? "page" : undefined}
        >
          {t.name}
        </Link>
      ))}
    </nav>
  );
}
