import { Link, useLocation } from "wouter";
import { post } from "../api/client.ts";
import type { LoggedOut, Meta } from "../api/types.ts";
import { type ClusterContext, to, useCluster } from "../lib/cluster.ts";
import { Icon, type IconName } from "../parts/Icon.tsx";
import icon from "../icon.svg";
import css from "./Shell.module.css";

interface NavItem {
  page: string;
  name: string;
  icon: IconName;
  /** The shortcut that follows "g". */
  key: string;
  /** The feature that a cluster must have for the item to be listed. */
  only?: "lab" | "transactions" | "connect";
}

const sections: { title?: string; items: NavItem[] }[] = [
  {
    items: [
      { page: "overview", name: "Overview", icon: "overview", key: "o" },
      { page: "data-flow", name: "Data flow", icon: "flow", key: "f" },
    ],
  },
  {
    title: "Data",
    items: [
      { page: "topics", name: "Topics", icon: "topics", key: "t" },
      { page: "schemas", name: "Schemas", icon: "schemas", key: "s" },
      { page: "connect", name: "Connect", icon: "connect", key: "c", only: "connect" },
    ],
  },
  {
    title: "Clients",
    items: [
      { page: "groups", name: "Consumer groups", icon: "groups", key: "g" },
      { page: "transactions", name: "Transactions", icon: "transactions", key: "a", only: "transactions" },
      { page: "client-errors", name: "Client errors", icon: "warn", key: "e" },
      { page: "client-metrics", name: "Client metrics", icon: "pulse", key: "m" },
    ],
  },
  {
    title: "Operations",
    items: [
      { page: "brokers", name: "Brokers", icon: "brokers", key: "b" },
      { page: "balancing", name: "Balancing", icon: "balancing", key: "r" },
      { page: "storage", name: "Tiered storage", icon: "storage", key: "d" },
      { page: "backups", name: "Backups", icon: "backups", key: "p" },
      { page: "mirrors", name: "Mirrors", icon: "mirrors", key: "i" },
    ],
  },
  {
    title: "Security",
    items: [
      { page: "access", name: "Access", icon: "key", key: "u" },
      { page: "quotas", name: "Quotas", icon: "quotas", key: "q" },
    ],
  },
  {
    title: "Explore",
    items: [
      { page: "learn", name: "Learn", icon: "learn", key: "l" },
      { page: "lab", name: "Lab", icon: "lab", key: "x", only: "lab" },
      { page: "docs", name: "Documentation", icon: "book", key: "h" },
    ],
  },
];

/** The navigation items of a cluster. */
export const navItems = sections.flatMap((s) => s.items);

/** Returns the navigation items that apply to a cluster. */
export const navItemsOf = (cluster: ClusterContext, items = navItems) => items.filter((p) => !p.only || cluster[p.only]);

async function logOut(): Promise<void> {
  const done = await post<LoggedOut>("/logout").catch(() => undefined);
  if (done?.url) location.assign(done.url);
  else location.reload();
}

export function Sidebar({ open, onClose, meta }: { open: boolean; onClose: () => void; meta: Meta }) {
  const cluster = useCluster();
  const [path] = useLocation();
  return (
    <>
      {open && <button type="button" className={css.scrim} aria-label="Close menu" onClick={onClose} />}
      <nav className={`${css.rail} ${open ? css.open : ""}`} aria-label="Main navigation">
        <Link href={to.cluster(cluster.id)} className={css.brand} onClick={onClose}>
          <img src={icon} alt="" width={22} height={22} /> brolga
        </Link>
        {sections.map(({ title, items }) => (
          <div key={title ?? ""} role="group" aria-label={title}>
            {title && (
              <div className={css.section} aria-hidden>
                {title}
              </div>
            )}
            {navItemsOf(cluster, items).map((item) => {
              const address = to.cluster(cluster.id, item.page);
              const isCurrent = path === address || path.startsWith(`${address}/`);
              return (
                <Link
                  key={item.page}
                  href={address}
                  className={`${css.link} ${isCurrent ? css.current : ""}`}
                  aria-current={isCurrent ? "page" : undefined}
                  onClick={onClose}
                >
                  <Icon name={item.icon} /> {item.name}
                </Link>
              );
            })}
          </div>
        ))}
        <Link href="/clusters" className={`${css.link} ${css.last} ${path === "/clusters" ? css.current : ""}`} onClick={onClose}>
          <Icon name="clusters" /> Clusters
        </Link>
        <div className={css.foot}>
          {meta.user && (
            <div className="row">
              <span className="clip">{meta.user}</span>{" "}
              <button type="button" className="btn small" onClick={() => void logOut()}>
                Log out
              </button>
            </div>
          )}
          {meta.readOnly && <div>read-only</div>}
          {meta.version && <div title={meta.version}>brolga {meta.version.split(" ")[0]}</div>}
        </div>
      </nav>
    </>
  );
}
