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
import { Tabs } from "../../parts/Tabs.tsx";
import { Term } from "../../parts/Term.tsx";
import { GroupFinding, Trend } from "../../parts/Trend.tsx";
import { OwnClientErrors } from "../access/Denials.tsx";
import { DeleteOffsetsDialog } from "./DeleteOffsetsDialog.tsx";
import { GroupOffsets } from "./GroupOffsets.tsx";
import { GroupState } from "./GroupTable.tsx";
import { JobsTab } from "./JobsTab.tsx";
import { LagChart } from "./LagChart.tsx";
import { LimitDialog } from "./LimitDialog.tsx";
import { Members } from "./Members.tsx";
import { ResetDialog } from "./ResetDialog.tsx";
import { ShareQueue } from "./ShareQueue.tsx";
import { SkipDialog } from "./SkipDialog.tsx";
import { StreamsTopology } from "./StreamsTopology.tsx";
import { UndoReset } from "./UndoReset.tsx";

/** The page of a group: lag, offsets, diagnosis and members. A share group also has a tab for its jobs. */
export default function GroupPage({ group: groupId, tab }: { group: string; tab?: string }) {
  const { id, denied } = useCluster();
  const [, navigate] = useLocation();
  const [dialog, setDialog] = useState<"reset" | "offsets" | "delete">();
  // The result of the last reset or skip, which can be undone.
  const [lastReset, setLastReset] = useState<ResetResult>();
  const live = useLive<Group>({ kind: "group", cluster: id, group: groupId });
  const [query, setQuery] = useQuery();

  // The dialogs for skipping and for the wait limit are opened by the URL, so that they can be linked to.
  const skip = live.data?.offsets.find((o) => `${o.topic}:${o.partition}` === query.get("skip"));
  const close = () => setDialog(undefined);

  if (live.error?.code === "GROUP_ID_NOT_FOUND")
    return <NotFound title={groupId} crumbs={<Link href={to.cluster(id, "groups")}>Consumer groups</Link>} what="group" />;

  return (
    <Page
      title={groupId}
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
          <button type="button" className="btn" {...disabledBy(denied("group", "READ"))} onClick={() => setDialog("reset")}>
            Reset offsets…
          </button>
          <Menu
            label="More"
            items={[
              { name: "Set wait limit…", run: () => setQuery({ limit: "1" }), denied: denied("group", "ALTER_CONFIGS") },
              { name: "Delete offsets…", run: () => setDialog("offsets"), denied: denied("group", "DELETE"), danger: true },
              { name: "Delete group…", run: () => setDialog("delete"), denied: denied("group", "DELETE"), danger: true },
            ]}
          />
        </>
      }
    >
      {lastReset && <UndoReset group={groupId} result={lastReset} onGone={() => setLastReset(undefined)} />}
      <OwnClientErrors group={groupId} />
      {live.data?.type === "share" && (
        <Tabs
          label="Queue pages"
          tabs={[
            { name: "Summary", to: to.group(id, groupId) },
            { name: "Jobs", to: `${to.group(id, groupId)}/jobs` },
          ]}
        />
      )}
      <Show of={{ ...live, loading: false, reload: () => undefined }}>
        {(group) =>
          group.type === "share" && tab === "jobs" ? (
            <JobsTab group={group} />
          ) : (
            <>
              <Summary group={group} />
              {group.type === "share" ? (
                <ShareQueue group={group} />
              ) : (
                <Section title="Offsets">
                  <GroupOffsets group={group} onSkip={(o) => setQuery({ skip: `${o.topic}:${o.partition}` })} />
                </Section>
              )}
              <Diagnosis group={group} />
              {group.members !== 0 && (
                <Section title="Members" aside={group.members > 0 ? count(group.members) : undefined}>
                  <Members group={group} />
                </Section>
              )}
              {group.type === "streams" && <StreamsTopology group={group.name} />}
              <LagChart group={group} />
            </>
          )
        }
      </Show>
      {dialog === "reset" && live.data && <ResetDialog group={live.data} onClose={close} onDone={setLastReset} />}
      {skip?.committed && <SkipDialog group={groupId} at={skip} onClose={() => setQuery({ skip: null }, true)} onDone={setLastReset} />}
      {query.get("limit") && <LimitDialog group={groupId} onClose={() => setQuery({ limit: null }, true)} />}
      {dialog === "offsets" && live.data && <DeleteOffsetsDialog group={live.data} onClose={close} />}
      {dialog === "delete" && (
        <ChangeDialog
          title={`Delete ${groupId}`}
          action="Delete"
          danger
          confirm={groupId}
          onClose={close}
          change={{ method: "DELETE", path: api(id, `/groups/${seg(groupId)}`) }}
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

/** Shows the findings, unless they say only that the group has no lag, is merely behind, or has no members, as the heading does. */
function Diagnosis({ group }: { group: Group }) {
  const headingSaysEmpty = group.state === "Empty" && !group.finding;
  // The finding about members also has the remedy for offsets that are no longer in the log.
  const hasLostOffsets = group.offsets.some((o) => o.problem);
  const why = group.why.filter((f) => f.code !== "no_members" || !headingSaysEmpty || hasLostOffsets);

  const hasProblem = why.some((f) => f.status === "warning" || f.status === "bad");
  const explainsLag = group.lag !== "0" && why.length > 0 && why[0]?.code !== "behind";
  if (!hasProblem && !explainsLag) return null;

  return (
    <Section title="Lag diagnosis">
      <Findings findings={why} />
    </Section>
  );
}

/** Labels for group types. */
const kinds: Record<string, string> = {
  classic: "classic protocol",
  consumer: "consumer protocol (KIP-848)",
  share: "share group",
  streams: "streams group",
};

function lagText({ lag, staleSince }: Group): string {
  if (lag !== "-1") return count(lag);
  return staleSince === undefined ? "no committed offsets" : "unknown";
}

function Summary({ group }: { group: Group }) {
  const lag = (
    <span className="row">
      <Sampled staleSince={group.staleSince}>{lagText(group)}</Sampled>
      {group.trend !== "unknown" && (
        <small>
          <Trend trend={group.trend} />
        </small>
      )}
    </span>
  );
  return (
    <Facts
      facts={[
        [<Term name="lag">Lag</Term>, lag, "lag"],
        [<Term name="timeBehind">Time lag</Term>, duration(group.timeBehind), "behind"],
        ["Produce rate", rate(group.in)],
        [group.type === "share" ? "Acknowledgement rate" : "Commit rate", rate(group.out)],
      ]}
    />
  );
}

/** Returns a one-line summary of a group's type, assignor, epoch and coordinator. */
function about(group: Group): string {
  return [
    group.finding && `current state ${group.state}`,
    kinds[group.type] ?? group.type,
    group.assignor && `assignor ${group.assignor}`,
    group.epoch !== undefined && `epoch ${group.epoch}`,
    group.coordinator >= 0 && `coordinator ${group.coordinator}`,
  ]
    .filter(Boolean)
    .join(" · ");
}
