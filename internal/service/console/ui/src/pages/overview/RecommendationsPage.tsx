import { get } from "../../api/client.ts";
import type { Recommendations } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { Findings } from "../../parts/Findings.tsx";
import { Page, Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { Note } from "../../parts/Status.tsx";

/** The risky settings of a cluster. The checks are costly, so they run only when the page is opened or the user asks. */
export default function RecommendationsPage() {
  const { id } = useCluster();
  const loaded = useLoad(`recommendations/${id}`, (signal) => get<Recommendations>(api(id, "/recommendations"), {}, signal));

  return (
    <Page
      title="Recommendations"
      actions={
        <button type="button" className="btn" disabled={loaded.loading} onClick={loaded.reload}>
          Check again
        </button>
      }
    >
      <Show of={loaded}>
        {({ recommendations, unchecked, failures }) => (
          <>
            <p className="muted">These settings are a risk in production. They do not affect the status of the cluster.</p>
            {failures?.map((failure) => (
              <Note key={failure} level="warning">
                The check is incomplete: {failure}
              </Note>
            ))}
            {unchecked && <Note level="info">Hidden from this user, and not checked: {unchecked.join(", ")}.</Note>}
            {recommendations.length > 0 ? (
              <Findings findings={recommendations} recommendations />
            ) : (
              <Empty title="No recommendations">None of the settings that were checked is risky.</Empty>
            )}
          </>
        )}
      </Show>
    </Page>
  );
}
