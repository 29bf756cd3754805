import { useState } from "react";
import { Link, useLocation } from "wouter";
import { seg } from "../../api/client.ts";
import { useLive } from "../../api/live.ts";
import type { Group, ResetResult } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { count, duration, rate } from "../../lib/format.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { useQuery } from "../../lib/url.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Findings } from "../../parts/Findings.tsx";
import { Menu } from "../../parts/Menu.tsx";
import { NotFound, Page, Section, Show } from "../../parts/Page.tsx";
import { Facts } from "../../parts/Plain.tsx";
import { Sampled } from "../../parts/Sampled.tsx";
import { Term } from "../../parts/Term.tsx";
import { GroupFinding, Trend } from "../../parts/Trend.tsx";
import { OwnClientErrors } from "../access/Denials.tsx";
import { DeleteOffsetsDialog } from "./DeleteOffsetsDialog.tsx";
import { GroupOffsets } from "./GroupOffsets.tsx";
import { GroupState } from "./GroupTable.tsx";
import { LagChart } from "./LagChart.tsx";
import { LimitDialog } from "./LimitDialog.tsx";
import { Members } from "./Members.tsx";
import { ResetDialog } from "./ResetDialog.tsx";
import { ShareQueue } from "./ShareQueue.tsx";
import { SkipDialog } from "./SkipDialog.tsx";
import { StreamsTopology } from "./StreamsTopology.tsx";
import { UndoReset } from "./UndoReset.tsx";

/** The page of a group: lag, diagnosis, members and offsets. */
export default function GroupPage({ group }: { group: string }) {
  const { id, denied } = useCluster();
  const [, navigate] = useLocation();
  const [open, setOpen] = useState<"reset" | "offsets" | "delete">();
  // The result of the last reset or skip, which can be undone.
  const [moved, setMoved] = useState<ResetResult>();
  const live = useLive<Group>({ kind: "group", cluster: id, group });
  const [query, setQuery] = useQuery();

  // The dialogs for skipping and for the wait limit are opened by the URL, so that they can be linked to.
  const skip = live.data?.offsets.find((o) => `${o.topic}:${o.partition}` === query.get("skip"));
  const close = () => setOpen(undefined);

  if (live.error?.code === "GROUP_ID_NOT_FOUND")
    return <NotFound title={group} crumbs={<Link href={to.cluster(id, "groups")}>Consumer groups</Link>} what="group" />;

  return (
    <Page
      title={group}
      crumbs={<Link href={to.cluster(id, "groups")}>Consumer groups</Link>}
      aside={
        live.data && (
          <span className="row muted">
            {live.data.finding ? (
              <GroupFinding finding={live.data.finding} />
            ) : (
              <GroupState state={live.data.state} stale={live.data.staleSince !== undefined} />
            )}{" "}
            {about(live.data)}
          </span>
        )
      }
      actions={
        <>
          <button type="button" className="btn" {...disabledBy(denied("group", "READ"))} onClick={() => setOpen("reset")}>
            Reset offsets…
          </button>
          <Menu
            label="More"
            items={[
              { name: "Set wait limit…", run: () => setQuery({ limit: "1" }), denied: denied("group", "ALTER_CONFIGS") },
              { name: "Delete offsets…", run: () => setOpen("offsets"), denied: denied("group", "DELETE"), danger: true },
              { name: "Delete group…", run: () => setOpen("delete"), denied: denied("group", "DELETE"), danger: true },
            ]}
          />
        </>
      }
    >
      {moved && <UndoReset group={group} result={moved} onGone={() => setMoved(undefined)} />}
      <OwnClientErrors group={group} />
      <Show of={{ ...live, loading: false, reload: () => undefined }}>
        {(g) => (
          <>
            <Summary group={g} />
            {((g.lag !== "0" && g.why[0]?.code !== "behind") || g.why.some((f) => f.status === "warning" || f.status === "bad")) && (
              <Section title="Lag diagnosis">
                <Findings findings={g.why} />
              </Section>
            )}
            {g.type === "streams" && <StreamsTopology group={g.name} />}
            <LagChart group={g} />
            <Section
              title="Members"
              aside={<span className="muted">{g.members === 0 ? "no active members" : g.members > 0 && count(g.members)}</span>}
            >
              <Members group={g} />
            </Section>
            {g.type === "share" ? (
              <ShareQueue group={g} />
            ) : (
              <Section title="Partitions">
                <GroupOffsets group={g} onSkip={(o) => setQuery({ skip: `${o.topic}:${o.partition}` })} />
              </Section>
            )}
          </>
        )}
      </Show>
      {open === "reset" && live.data && <ResetDialog group={live.data} onClose={close} onDone={setMoved} />}
      {skip?.committed && <SkipDialog group={group} at={skip} onClose={() => setQuery({ skip: null }, true)} onDone={setMoved} />}
      {query.get("limit") && <LimitDialog group={group} onClose={() => setQuery({ limit: null }, true)} />}
      {open === "offsets" && live.data && <DeleteOffsetsDialog group={live.data} onClose={close} />}
      {open === "delete" && (
        <ChangeDialog
          title={`Delete ${group}`}
          action="Delete"
          danger
          confirm={group}
          onClose={close}
          change={{ method: "DELETE", path: api(id, `/groups/${seg(group)}`) }}
          onDone={() => setTimeout(() => navigate(to.cluster(id, "groups")))}
        >
          <p>
            The group and its committed offsets will be permanently deleted. Consumers that use this group ID again will start at the
            position set by <code>auto.offset.reset</code>.
          </p>
        </ChangeDialog>
      )}
    </Page>
  );
}

/** Labels for group types. */
const kinds: Record<string, string> = {
  classic: "classic protocol",
  consumer: "consumer protocol (KIP-848)",
  share: "share group",
  streams: "streams group",
};

function Summary({ group: g }: { group: Group }) {
  return (
    <Facts
      facts={[
        [
          <Term name="lag">Lag</Term>,
          <Sampled staleSince={g.staleSince}>
            {g.lag !== "-1" ? count(g.lag) : g.staleSince === undefined ? "no committed offsets" : "unknown"}
          </Sampled>,
          "lag",
        ],
        [<Term name="timeBehind">Time lag</Term>, duration(g.timeBehind), "behind"],
        ["Trend", <Trend trend={g.trend} />],
        ["Produce rate", rate(g.in)],
        [g.type === "share" ? "Acknowledgement rate" : "Commit rate", rate(g.out)],
      ]}
    />
  );
}

/** Returns a one-line summary of a group's type, assignor, epoch and coordinator. */
function about(g: Group): string {
  return [
    g.finding && `current state ${g.state}`,
    kinds[g.type] ?? g.type,
    g.assignor && `assignor ${g.assignor}`,
    g.epoch !== undefined && `epoch ${g.epoch}`,
    g.coordinator >= 0 && `coordinator ${g.coordinator}`,
  ]
    .filter(Boolean)
    .join(" · ");
}
