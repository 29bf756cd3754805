import { Link, useLocation } from "wouter";
import { ApiError, get, post } from "../api/client.ts";
import type { Features, LoggedOut, Meta } from "../api/types.ts";
import { api, type ClusterContext, to, useCluster } from "../lib/cluster.ts";
import { useLoad } from "../lib/load.ts";
import { change, useSettings } from "../lib/settings.ts";
import { discardDrafts } from "../lib/storage.ts";
import { toast } from "../lib/toast.ts";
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

/** The pages that are always listed, at the top. */
const mainItems: NavItem[] = [
  { page: "overview", name: "Overview", icon: "overview", key: "o" },
  { page: "brokers", name: "Brokers", icon: "brokers", key: "b" },
  { page: "topics", name: "Topics", icon: "topics", key: "t" },
  { page: "groups", name: "Consumer groups", icon: "groups", key: "g" },
  { page: "lab", name: "Lab", icon: "lab", key: "x", only: "lab" },
];

/** The pages that are under "Other pages", unless the cluster uses their feature. */
const featureItems: NavItem[] = [
  { page: "data-flow", name: "Data flow", icon: "flow", key: "f" },
  { page: "schemas", name: "Schemas", icon: "schemas", key: "s" },
  { page: "connect", name: "Connect", icon: "connect", key: "c", only: "connect" },
  { page: "transactions", name: "Transactions", icon: "transactions", key: "a", only: "transactions" },
  { page: "client-errors", name: "Client errors", icon: "warn", key: "e" },
  { page: "client-metrics", name: "Client metrics", icon: "pulse", key: "m" },
  { page: "access", name: "Access", icon: "key", key: "u" },
  { page: "quotas", name: "Quotas", icon: "quotas", key: "q" },
  { page: "balancing", name: "Balancing", icon: "balancing", key: "r" },
  { page: "storage", name: "Tiered storage", icon: "storage", key: "d" },
  { page: "backups", name: "Backups", icon: "backups", key: "p" },
  { page: "mirrors", name: "Mirrors", icon: "mirrors", key: "i" },
];

/** The pages that are always listed, at the bottom. */
const helpItems: NavItem[] = [
  { page: "learn", name: "Learn", icon: "learn", key: "l" },
  { page: "docs", name: "Documentation", icon: "book", key: "h" },
];

/** The navigation items of a cluster. */
export const navItems = [...mainItems, ...featureItems, ...helpItems];

/** Returns the navigation items that apply to a cluster. */
export const navItemsOf = (cluster: ClusterContext, items = navItems) => items.filter((p) => !p.only || cluster[p.only]);

/** Returns the pages whose features a cluster uses, or undefined while that is unknown. It asks once, so that entries do not move. */
function usePagesInUse(cluster: string): string[] | undefined {
  const { data, error } = useLoad(`features/${cluster}`, async (signal) =>
    cluster ? get<Features>(api(cluster, "/features"), {}, signal) : undefined,
  );
  return error ? [] : data?.inUse;
}

async function logOut(): Promise<void> {
  let done: LoggedOut | undefined;
  try {
    done = await post<LoggedOut>("/logout");
  } catch (e) {
    const problem = ApiError.of(e);
    if (problem.code !== "UNAUTHENTICATED") return toast("bad", `You are still logged in. ${problem.message}`);
  }

  discardDrafts();
  if (done?.url && done.form) postForm(done.url, done.form);
  else if (done?.url) location.assign(done.url);
  else location.reload();
}

/** Opens a page with a POST request, whose fields the browser's history does not keep. */
function postForm(action: string, fields: Record<string, string>): void {
  const form = Object.assign(document.createElement("form"), { method: "POST", action, hidden: true });
  for (const [name, value] of Object.entries(fields)) form.append(Object.assign(document.createElement("input"), { name, value }));
  document.body.append(form);
  form.submit();
}

interface Props {
  open: boolean;
  onClose: () => void;
  meta: Meta;
  /** Whether the list of clusters has arrived, which says which pages a cluster supports. */
  ready: boolean;
}

export function Sidebar({ open, onClose, meta, ready }: Props) {
  const cluster = useCluster();
  const [path] = useLocation();
  const { allPages } = useSettings();
  const inUse = usePagesInUse(cluster.id);

  const isCurrent = (item: NavItem) => `${path}/`.startsWith(`${to.cluster(cluster.id, item.page)}/`);
  const isUsed = (item: NavItem) => inUse?.includes(item.page);
  const features = navItemsOf(cluster, featureItems);

  const link = (item: NavItem) => (
    <Link
      key={item.page}
      href={to.cluster(cluster.id, item.page)}
      className={`${css.link} ${isCurrent(item) ? css.current : ""}`}
      aria-current={isCurrent(item) ? "page" : undefined}
      onClick={onClose}
    >
      <Icon name={item.icon} /> {item.name}
    </Link>
  );

  return (
    <>
      {open && <button type="button" className={css.scrim} aria-label="Close menu" onClick={onClose} />}
      <nav className={`${css.rail} ${open ? css.open : ""}`} aria-label="Main navigation">
        <Link href={to.cluster(cluster.id)} className={css.brand} onClick={onClose}>
          <img src={icon} alt="" width={22} height={22} /> brolga
        </Link>
        {navItemsOf(cluster, mainItems).map(link)}
        {/* These appear together and below the others, so that no entry moves while the features load. */}
        {ready && inUse && (
          <>
            {features.filter(isUsed).map(link)}
            <button
              type="button"
              className={`${css.link} ${css.more}`}
              aria-expanded={allPages}
              onClick={() => change({ allPages: !allPages })}
            >
              <Icon name={allPages ? "down" : "right"} /> Other pages
            </button>
            {features.filter((item) => !isUsed(item) && (allPages || isCurrent(item))).map(link)}
          </>
        )}
        <div className={css.gap} />
        {helpItems.map(link)}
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
          {meta.version && <div title={meta.version}>brolga {meta.version.split(" ")[0]}</div>}
        </div>
      </nav>
    </>
  );
}
