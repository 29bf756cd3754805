import { useEffect, useState } from "react";
import { address, ApiError, get } from "../../api/client.ts";
import { useLive } from "../../api/live.ts";
import type { GroupPage, GroupSort } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { useRetained } from "../../lib/retained.ts";
import { toast } from "../../lib/toast.ts";
import { useQuery } from "../../lib/url.ts";
import { useWindow, useWindowRows } from "../../lib/window.ts";
import { BulkDelete } from "../../parts/BulkDelete.tsx";
import { Search } from "../../parts/Field.tsx";
import { Page } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { GroupTable } from "./GroupTable.tsx";
import { Download } from "../../parts/Download.tsx";

/** The maximum number of groups in one delete request. */
const maxBulkDelete = 5000;

/** The Consumer groups page, with live updates. */
export default function GroupsPage() {
  const { id, readOnly, limits } = useCluster();
  const [query, set] = useQuery();
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const [loadingAll, setLoadingAll] = useState<AbortController>(); // set while "Select all" loads the names
  const [deleting, setDeleting] = useState<string[]>();

  const filter = {
    q: query.get("q") ?? "",
    state: query.get("state") ?? "",
    sort: (query.get("sort") ?? "name") as GroupSort,
    desc: query.get("desc") === "1",
  };
  const key = JSON.stringify([id, filter]);
  const view = useWindow();
  const live = useLive<GroupPage>({ kind: "groups", cluster: id, groups: { ...filter, offset: view.offset, limit: view.limit } });
  const row = useWindowRows(key, view.offset, live.data?.groups);
  // Scrolling starts a new subscription, which has no data at first. The table must keep its length meanwhile.
  const total = useRetained(live.data?.matched ?? 0, live.data !== undefined);
  const states = [...new Set([...(live.data?.states ?? []), "late", ...(filter.state ? [filter.state] : [])])];

  // A change of the selection or the filter cancels "Select all", whose late response would select groups that the user did not mean.
  useEffect(() => () => loadingAll?.abort(), [loadingAll]);
  useEffect(() => setLoadingAll(undefined), [key]);
  const select = (names: Iterable<string>) => {
    setLoadingAll(undefined);
    setSelected(new Set(names));
  };
  const toggle = (name: string) => {
    const next = new Set(selected);
    if (!next.delete(name)) next.add(name);
    select(next);
  };

  // The table holds only the rows that have been scrolled to, so the names are requested page by page.
  const selectAll = async () => {
    if (loadingAll) return;
    const stop = new AbortController();
    setLoadingAll(stop);

    const names: string[] = [];
    try {
      while (names.length < maxBulkDelete) {
        const range = { offset: names.length, limit: limits.pageSize };
        const page = (await get<GroupPage>(api(id, "/groups"), { ...filter, ...range }, stop.signal)).groups;
        if (page.length === 0) break;
        names.push(...page.map((g) => g.name));
      }
      select(names.slice(0, maxBulkDelete));
    } catch (e) {
      if (stop.signal.aborted) return;
      setLoadingAll(undefined);
      toast("bad", `Failed to select all groups: ${ApiError.of(e).message}`);
    }
  };

  return (
    <Page
      title="Consumer groups"
      aside={live.data && <span className="muted">{count(live.data.total)}</span>}
      actions={
        <Download className="btn" href={address(api(id, "/groups.csv"), filter)}>
          CSV
        </Download>
      }
    >
      <div className="row">
        <Search label="Search groups by name" value={filter.q} onChange={(q) => set({ q }, true)} />
        <select className="input" aria-label="State" value={filter.state} onChange={(e) => set({ state: e.target.value || null })}>
          <option value="">All states</option>
          {states.map((s) => (
            <option key={s}>{s}</option>
          ))}
        </select>
        {selected.size > 0 && (
          <span className="row" role="group" aria-label="Selected groups">
            <span>{plural(selected.size, "group")} selected</span>
            {selected.size < total && (
              <button type="button" className="btn small" onClick={() => void selectAll()}>
                {loadingAll ? "Selecting…" : `Select all ${count(total)}`}
              </button>
            )}
            <button
              type="button"
              className="btn small danger"
              disabled={readOnly || loadingAll !== undefined}
              onClick={() => setDeleting([...selected].sort())}
            >
              Delete…
            </button>
            <button type="button" className="btn small quiet" onClick={() => select([])}>
              Clear selection
            </button>
          </span>
        )}
      </div>
      {live.error && (
        <Note level="bad">
          {live.error.message} {live.error.hint}
        </Note>
      )}
      <GroupTable
        total={total}
        row={row}
        onRange={view.onRange}
        selected={selected}
        onSelect={toggle}
        sort={{ by: filter.sort, descending: filter.desc }}
        onSort={(s) => set({ sort: s.by === "name" ? null : s.by, desc: s.descending ? "1" : null }, true)}
        empty={
          !live.data ? (
            "Loading…"
          ) : filter.q || filter.state ? (
            "No matching groups."
          ) : (
            <Empty title="No consumer groups" guide="use/consumer-groups">
              The consumers of a group share the partitions of a topic. A group is created when a consumer connects with a group ID. Groups
              that you may not describe are hidden.
            </Empty>
          )
        }
      />
      {deleting && (
        <BulkDelete
          noun="group"
          names={deleting}
          change={{ method: "POST", path: api(id, "/groups/delete"), body: { groups: deleting } }}
          warning="These groups and their committed offsets will be permanently deleted. Consumers that use these group IDs again will start at the position set by auto.offset.reset."
          onClose={() => setDeleting(undefined)}
          onDone={() => select([])}
        />
      )}
    </Page>
  );
}
