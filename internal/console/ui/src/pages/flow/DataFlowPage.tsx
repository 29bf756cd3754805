import { useRef } from "react";
import type { DataFlow, DataFlowSort } from "../../api/types.ts";
import { useDebounced } from "../../lib/debounce.ts";
import { count, plural } from "../../lib/format.ts";
import { change, useSettings } from "../../lib/settings.ts";
import { useQuery } from "../../lib/url.ts";
import { Check } from "../../parts/Field.tsx";
import { Page, Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import css from "./Flow.module.css";
import { Flows, useDataFlow } from "./Flows.tsx";

const limit = 20;

/** The Data flow page. Search, sorting and paging run on the server. */
export default function DataFlowPage() {
  const { showInternal } = useSettings();
  const [query, set] = useQuery();
  const q = useDebounced(query.get("q") ?? "");
  const sort = (query.get("sort") ?? "active") as DataFlowSort;
  const offset = Number(query.get("offset")) || 0;
  const loaded = useDataFlow({ q, sort, offset, limit, internal: showInternal });
  // The previous result stays while a new query loads, so that the page does not flicker.
  const shown = useRef<DataFlow>(undefined);
  if (loaded.data || loaded.error) shown.current = loaded.data;
  const matched = shown.current?.matched ?? 0;
  const turn = (by: number) => {
    set({ offset: offset + by > 0 ? String(offset + by) : null });
    scrollTo(0, 0);
  };
  return (
    <Page title="Data flow" aside={shown.current && <span className="muted">{plural(matched, "topic")}</span>}>
      <div className="row">
        <input
          type="search"
          className={`input ${css.search}`}
          placeholder="Topic, group, client, user, host or library ( / )"
          aria-label="Search the data flow"
          defaultValue={q}
          onChange={(e) => set({ q: e.target.value, offset: null }, true)}
        />
        <select className="input" aria-label="Order" value={sort} onChange={(e) => set({ sort: e.target.value, offset: null }, true)}>
          <option value="active">Active first</option>
          <option value="traffic">Busiest first</option>
          <option value="lag">Largest group lag first</option>
        </select>
        <Check label="Internal topics" checked={showInternal} onChange={(on) => change({ showInternal: on })} />
      </div>
      <Show of={{ ...loaded, data: shown.current }}>
        {(flow) => (
          <>
            <Flows flow={flow} rows={4} />
            {matched === 0 && (
              <Empty title={q ? "No matching topics or clients" : "No topics yet"}>
                Clients appear here as soon as they produce or consume. They need no configuration.
              </Empty>
            )}
          </>
        )}
      </Show>
      {(matched > limit || offset > 0) && (
        <div className="row">
          <button type="button" className="btn small" disabled={offset <= 0} onClick={() => turn(-limit)}>
            Previous
          </button>
          <button type="button" className="btn small" disabled={offset + limit >= matched} onClick={() => turn(limit)}>
            Next
          </button>
          <span className="muted">
            {count(Math.min(offset + 1, matched))}–{count(Math.min(offset + limit, matched))} of {count(matched)}
          </span>
        </div>
      )}
    </Page>
  );
}
