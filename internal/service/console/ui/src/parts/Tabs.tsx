import { Link, useLocation } from "wouter";
import { decodeSegment } from "../lib/url.ts";
import css from "./Tabs.module.css";

/** Navigation tabs, each with its own URL. A URL without a tab shows the first. */
export function Tabs({ label, tabs }: { label: string; tabs: { name: string; to: string }[] }) {
  const [path] = useLocation();
  // A typed URL may escape other characters than the links do.
  const current = tabs.find(({ to }) => decodeSegment(to.split("?")[0]!) === decodeSegment(path)) ?? tabs[0];
  return (
    <nav className={css.tabs} aria-label={label}>
      {tabs.map((t) => (
        <Link
          key={t.to}
          href={t.to}
          className={`${css.tab} ${t === current ? css.current : ""}`}
          aria-current={t === current ? "page" : undefined}
        >
          {t.name}
        </Link>
      ))}
    </nav>
  );
}
