import { useEffect, useMemo, useRef, useState } from "react";
import { Redirect, Route, Router, Switch, useLocation, useRoute, useSearch } from "wouter";
import { basePath } from "../api/base.ts";
import { get } from "../api/client.ts";
import { useLive } from "../api/live.ts";
import type { ClusterList, Meta } from "../api/types.ts";
import { Cluster, to } from "../lib/cluster.ts";
import { focusSearch, useKeys } from "../lib/keys.ts";
import { useLoad } from "../lib/load.ts";
import { useDenied } from "../lib/permissions.ts";
import { setStorageUser } from "../lib/storage.ts";
import { decodeSegment, useRawLocation, useRawSearch } from "../lib/url.ts";
import { Boundary } from "../parts/Boundary.tsx";
import { Show } from "../parts/Page.tsx";
import { ClustersPage, MissingCluster } from "../pages/ClustersPage.tsx";
import { ClusterPages } from "../pages/ClusterPages.tsx";
import { StaleGuard } from "./Health.tsx";
import { Login, useLogin } from "./Login.tsx";
import { Palette } from "./Palette.tsx";
import { navItems, Sidebar } from "./Sidebar.tsx";
import css from "./Shell.module.css";
import { Toasts } from "./Toasts.tsx";
import { TopBar } from "./TopBar.tsx";

/** The root component. It shows the login form or the application shell. */
export function App() {
  const meta = useLoad("meta", async (signal) => {
    const loaded = await get<Meta>("/meta", {}, signal);
    setStorageUser(loaded.user);
    return loaded;
  });
  const loginNeeded = useLogin(meta.data?.user);
  return (
    <Router base={basePath} hook={useRawLocation} searchHook={useRawSearch}>
      <Show of={meta}>{(m) => (loginNeeded || (m.loginRequired && !m.user) ? <Login meta={m} /> : <Shell meta={m} />)}</Show>
      <Toasts />
    </Router>
  );
}

function Shell({ meta }: { meta: Meta }) {
  const [path, navigate] = useLocation();
  const search = useSearch();
  const [, params] = useRoute("/clusters/:id/*?");
  const [paletteOpen, setPaletteOpen] = useState(false);
  const [menuOpen, setMenuOpen] = useState(false);

  const list = useLive<ClusterList>({ kind: "clusters" });
  const clusters = list.data?.clusters ?? [];
  const firstId = list.data ? clusters[0]?.id : meta.defaultCluster; // the default may have been removed since
  const id = params?.id ? decodeSegment(params.id) : (firstId ?? "");
  const row = clusters.find((c) => c.id === id);
  const readOnly = meta.readOnly || (row?.readOnly ?? false);
  const transactions = row?.transactions ?? false;
  const connect = row?.connect ?? false;
  const schemaRegistry = row?.schemaRegistry ?? false;
  const containerServers = row?.containerServers;
  const webhook = row?.webhook;
  const { keyDeserializer, valueDeserializer } = row?.defaults ?? {};

  // The path is /clusters/ID/PAGE/NAME/TAB.
  const [page = "", name = ""] = path.split("/").slice(3);
  const denied = useDenied(id, page, decodeSegment(name), readOnly);

  // The context depends on single fields of the row, so that a change of its other fields does not replace it.
  const cluster = useMemo(
    () => ({
      id,
      readOnly,
      lab: meta.lab && id === meta.defaultCluster,
      transactions,
      connect,
      schemaRegistry,
      containerServers,
      webhook,
      defaults: { keyDeserializer, valueDeserializer },
      limits: meta.limits,
      denied,
    }),
    [id, readOnly, transactions, connect, schemaRegistry, containerServers, webhook, keyDeserializer, valueDeserializer, meta, denied],
  );

  // Reset focus and scroll position on navigation, for keyboard and screen reader users. Switching tabs does not
  // count.
  const place = path.split("/").slice(0, 5).join("/");
  const previousPlace = useRef(place);
  useEffect(() => {
    if (previousPlace.current === place) return;
    previousPlace.current = place;
    document.getElementById("main")?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [place]);

  useKeys({
    "mod+k": () => setPaletteOpen(true),
    "/": focusSearch,
    ...Object.fromEntries(navItems.map((p) => [`g ${p.key}`, () => navigate(to.cluster(id, p.page))])),
  });

  return (
    <Cluster.Provider value={cluster}>
      <a
        href={`${basePath}${path}#main`}
        className={`btn ${css.skip}`}
        onClick={(e) => {
          e.preventDefault();
          document.getElementById("main")?.focus();
        }}
      >
        Skip to content
      </a>
      <div className={css.shell}>
        <Sidebar open={menuOpen} onClose={() => setMenuOpen(false)} meta={meta} ready={Boolean(list.data ?? list.error)} />
        <div className={css.main}>
          <TopBar clusters={clusters} onMenu={() => setMenuOpen(true)} onPalette={() => setPaletteOpen(true)} />
          <main id="main" tabIndex={-1}>
            <StaleGuard>
              <Boundary at={`${path}?${search}`}>
                <Switch>
                  <Route path="/clusters">
                    <ClustersPage list={list} />
                  </Route>
                  <Route path="/clusters/:id/*?">{list.data && !row ? <MissingCluster /> : <ClusterPages key={cluster.id} />}</Route>
                  <Route>{id ? <Redirect to={to.cluster(id)} replace /> : list.data && <Redirect to="/clusters" replace />}</Route>
                </Switch>
              </Boundary>
            </StaleGuard>
          </main>
        </div>
      </div>
      {paletteOpen && <Palette onClose={() => setPaletteOpen(false)} />}
    </Cluster.Provider>
  );
}
