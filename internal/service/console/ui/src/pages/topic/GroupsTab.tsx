import { lazy, Suspense, useState } from "react";
import { Link } from "wouter";
import { useLive } from "../../api/live.ts";
import type { GroupPage } from "../../api/types.ts";
import { to, useCluster } from "../../lib/cluster.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { Show } from "../../parts/Page.tsx";
import { Empty } from "../../parts/Plain.tsx";
import { GroupTable } from "../groups/GroupTable.tsx";

const ResetDialog = lazy(() => import("../groups/ResetDialog.tsx").then((m) => ({ default: m.ResetDialog })));

/** Lists the groups that consume a topic. */
export function GroupsTab({ topic }: { topic: string }) {
  const { id, denied } = useCluster();
  const [resetting, setResetting] = useState(false);
  const live = useLive<GroupPage>({ kind: "topicGroups", cluster: id, topic });

  return (
    <>
      <div className="row">
        <button type="button" className="btn small" {...disabledBy(denied("topic", "READ"))} onClick={() => setResetting(true)}>
          Set group offsets…
        </button>
      </div>
      {resetting && (
        <Suspense fallback={null}>
          <ResetDialog topic={topic} onClose={() => setResetting(false)} onDone={() => undefined} />
        </Suspense>
      )}
      <Show of={{ ...live, loading: false, reload: () => undefined }}>
        {(page) =>
          page.groups.length === 0 ? (
            <Empty title="No consumer groups for this topic" guide="use/consumer-groups">
              A group appears here when it consumes this topic.{" "}
              <Link href={`${to.cluster(id, "learn")}?step=group`}>Open the tutorial</Link>
            </Empty>
          ) : (
            <GroupTable total={page.groups.length} partial={page.matched > page.groups.length} row={(i) => page.groups[i]} />
          )
        }
      </Show>
    </>
  );
}
