import { Link, useLocation } from "wouter";
import { post } from "../api/client.ts";
import type { LoggedOut, Meta } from "../api/types.ts";
import { type ClusterContext, to, useCluster } from "../lib/cluster.ts";
import { Icon, type IconName } from "../parts/Icon.tsx";
import icon from "../icon.svg";
import css from "./Shell.module.css";

/** The navigation items of a cluster. key is the shortcut that follows "g". */
export const navItems: { page: string; name: string; icon: IconName; key: string; only?: "lab" | "transactions" | "connect" }[] = [
  { page: "overview", name: "Overview", icon: "overview", key: "o" },
  { page: "topics", name: "Topics", icon: "topics", key: "t" },
  { page: "groups", name: "Consumer groups", icon: "groups", key: "g" },
  { page: "schemas", name: "Schemas", icon: "schemas", key: "s" },
  { page: "transactions", name: "Transactions", icon: "transactions", key: "a", only: "transactions" },
  { page: "connect", name: "Connect", icon: "connect", key: "c", only: "connect" },
  { page: "brokers", name: "Brokers", icon: "brokers", key: "b" },
  { page: "balancing", name: "Balancing", icon: "balancing", key: "r" },
  { page: "storage", name: "Tiered storage", icon: "storage", key: "d" },
  { page: "backups", name: "Backups", icon: "backups", key: "p" },
  { page: "mirrors", name: "Mirrors", icon: "mirrors", key: "i" },
  { page: "client-metrics", name: "Client metrics", icon: "pulse", key: "m" },
  { page: "quotas", name: "Quotas", icon: "quotas", key: "q" },
  { page: "access", name: "Access", icon: "key", key: "u" },
  { page: "learn", name: "Learn", icon: "learn", key: "l" },
  { page: "lab", name: "Lab", icon: "lab", key: "x", only: "lab" },
];

/** Returns the navigation items that apply to a cluster. */
export const navItemsOf = (cluster: ClusterContext) => navItems.filter((p) => !p.only || cluster[p.only]);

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
        {navItemsOf(cluster).map((p) => {
          const address = to.cluster(cluster.id, p.page);
          const here = path === address || path.startsWith(`${address}/`);
          return (
            <Link
              key={p.page}
              href={address}
              className={`${css.link} ${here ? css.current : ""}`}
              aria-current={here ? "page" : undefined}
              onClick={onClose}
            >
              <Icon name={p.icon} /> {p.name}
            </Link>
          );
        })}
        <Link href="/clusters" className={`${css.link} ${path === "/clusters" ? css.current : ""}`} onClick={onClose}>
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
          {meta.version && `brolga ${meta.version}`}
        </div>
      </nav>
    </>
  );
}
