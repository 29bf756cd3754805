import { lazy, Suspense, useState } from "react";
import type { DataFlow, DataFlowSort } from "../../api/types.ts";
import { useDebounced } from "../../lib/debounce.ts";
import { plural } from "../../lib/format.ts";
import { usePhone } from "../../lib/phone.ts";
import { change, useSettings } from "../../lib/settings.ts";
import { useQuery } from "../../lib/url.ts";
import { Check, Search } from "../../parts/Field.tsx";
import { Page, Show } from "../../parts/Page.tsx";
import { Pager } from "../../parts/Pager.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Flows, useDataFlow } from "./Flows.tsx";

const FlowGraph = lazy(() => import("./FlowGraph.tsx"));

const pageSize = 20;

/** The Data flow page. For the list, search, sorting and paging run on the server. */
export default function DataFlowPage() {
  const { showInternal } = useSettings();
  const [query, set] = useQuery();

  const searchText = useDebounced(query.get("q") ?? "");
  const sort = (query.get("sort") ?? "active") as DataFlowSort;
  const offset = Number(query.get("offset")) || 0;
  const phone = usePhone();
  const view = query.get("view") ?? (phone ? "list" : "graph");
  const graph = view === "graph";

  const loaded = useDataFlow({ ...(graph ? { graph } : { q: searchText, sort, offset, limit: pageSize }), internal: showInternal });

  // The previous result stays while a new query loads, so that the page does not flicker.
  const [previous, setPrevious] = useState<{ graph: boolean; flow?: DataFlow }>({ graph });
  const settled = loaded.data || loaded.error;
  const viewChanged = previous.graph !== graph; // a result for one view is not shown in the other
  const shown = settled || viewChanged ? loaded.data : previous.flow;
  if (viewChanged || previous.flow !== shown) setPrevious({ graph, flow: shown });

  const matched = shown?.matched ?? 0;
  const onSearch = (text: string) => set({ q: text, offset: null, node: null }, true);

  return (
    <Page title="Data flow" aside={shown && <span className="muted">{plural(matched, "topic") + (graph ? " in use" : "")}</span>}>
      <div className="row">
        <div className="segments" role="group" aria-label="View">
          {Object.entries({ graph: "Graph", list: "List" }).map(([name, label]) => (
            <button key={name} type="button" className="btn" aria-pressed={view === name} onClick={() => set({ view: name })}>
              {label}
            </button>
          ))}
        </div>
        <Search label="Search the data flow" value={searchText} hint="Topic, group or client" onChange={onSearch} />
        <select
          hidden={graph}
          className="input"
          aria-label="Order"
          value={sort}
          onChange={(e) => set({ sort: e.target.value, offset: null }, true)}
        >
          <option value="active">Active first</option>
          <option value="traffic">Busiest first</option>
          <option value="lag">Largest group lag first</option>
        </select>
        <Check label="Internal topics" checked={showInternal} onChange={(on) => change({ showInternal: on })} />
      </div>
      <Show of={{ ...loaded, data: shown }}>
        {(flow) => (
          <>
            {/* Without topics, Flows shows only its notes about missing data. */}
            <Flows flow={graph ? { ...flow, topics: [] } : flow} rows={4} hideOwn />
            <Suspense fallback={<p className="muted">Loading…</p>}>
              {graph && matched > 0 && <FlowGraph flow={flow} search={searchText} />}
            </Suspense>
            {matched === 0 && (
              <Empty title={searchText ? "No matching topics or clients" : "No traffic yet"} guide="use/console">
                This page shows which applications write and read each topic. Clients appear here as soon as they produce or consume. Give
                each application its own <code>client.id</code>, so that the graph can connect what it reads to what it writes.
              </Empty>
            )}
          </>
        )}
      </Show>
      {!graph && <Pager offset={offset} size={pageSize} total={matched} onChange={(to) => set({ offset: to })} />}
    </Page>
  );
}
