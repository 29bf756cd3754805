import { useState } from "react";
import { get } from "../../api/client.ts";
import type { SubjectPage } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useDebounced } from "../../lib/debounce.ts";
import { plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { useRetained } from "../../lib/retained.ts";
import { useQuery } from "../../lib/url.ts";
import { Check, Search } from "../../parts/Field.tsx";
import { Icon } from "../../parts/Icon.tsx";
import { Page, Show } from "../../parts/Page.tsx";
import { Pager } from "../../parts/Pager.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";
import { RegisterDialog } from "./RegisterDialog.tsx";
import { useRestriction } from "./schemas.ts";
import { CompatibilityDialog } from "./SubjectDialogs.tsx";
import { NoRegistry, RegistryNotice, SubjectTable } from "./SubjectTable.tsx";

const pageSize = 50;

/** The Schemas page: the subjects of the cluster's schema registry. */
export default function SchemasPage() {
  const { id } = useCluster();
  const [query, set] = useQuery();
  const [dialog, setDialog] = useState<"register" | "compatibility">();

  const search = useDebounced(query.get("q") ?? "");
  const filter = {
    q: search,
    deleted: query.get("deleted") === "1",
    offset: Math.max(0, Number(query.get("offset")) || 0),
    limit: pageSize,
  };
  const loaded = useLoad(JSON.stringify([id, filter]), (signal) => get<SubjectPage>(api(id, "/subjects"), filter, signal));
  const last = useRetained(loaded.data, Boolean(loaded.data || loaded.error)); // stays visible while the next search loads
  const registry = last?.registry;
  const restriction = useRestriction(registry);

  if (registry && !registry.configured) {
    return (
      <Page title="Schemas">
        <NoRegistry />
      </Page>
    );
  }

  return (
    <Page
      title="Schemas"
      aside={
        registry && (
          <span className="muted wrap">
            {plural(last?.total ?? 0, "subject")} · {registry.builtIn ? "built-in registry" : "registry"}
            {registry.url && ` at ${registry.url.replaceAll(",", ", ")}`}
          </span>
        )
      }
      actions={
        registry && (
          <>
            <button type="button" className="btn" {...disabledBy(restriction)} onClick={() => setDialog("compatibility")}>
              Default compatibility{registry.compatibility && `: ${registry.compatibility}`}
            </button>
            <button type="button" className="btn primary" {...disabledBy(restriction)} onClick={() => setDialog("register")}>
              Register schema
            </button>
          </>
        )
      }
    >
      <RegistryNotice registry={registry} />
      {registry && !registry.url && (
        <Note level="warning">
          Clients cannot reach this registry, because its port was in use when the node started. Check <code>schema.registry.listener</code>
          .
        </Note>
      )}
      <div className="row">
        <Search label="Search subjects by name" value={search} onChange={(q) => set({ q, offset: null }, true)} />
        <Check label="Show deleted" checked={filter.deleted} onChange={(on) => set({ deleted: on ? "1" : null, offset: null }, true)} />
        <span className="grow" />
        <button type="button" className="btn" onClick={loaded.reload}>
          <Icon name="refresh" /> Refresh
        </button>
      </div>
      <Show of={{ ...loaded, data: last }}>
        {(page) =>
          page.total === 0 ? (
            <Empty title="No subjects yet" guide="use/schema-registry">
              <p>A subject holds the versions of one schema. You can register the first one here.</p>
              {page.registry.url && (
                <p>
                  Serializers register their schemas automatically with <code>schema.registry.url={page.registry.url}</code>.
                </p>
              )}
            </Empty>
          ) : page.matched === 0 ? (
            <Empty title="No matching subjects" />
          ) : (
            <>
              <SubjectTable subjects={page.subjects} partial={page.matched > page.subjects.length} />
              <Pager offset={filter.offset} size={pageSize} total={page.matched} onChange={(offset) => set({ offset })} />
            </>
          )
        }
      </Show>
      {dialog === "register" && <RegisterDialog onClose={() => setDialog(undefined)} />}
      {dialog === "compatibility" && (
        <CompatibilityDialog current={registry?.compatibility} onClose={() => setDialog(undefined)} reload={loaded.reload} />
      )}
    </Page>
  );
}
