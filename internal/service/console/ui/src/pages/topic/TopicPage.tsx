import { lazy, Suspense, useState } from "react";
import { Link, useLocation } from "wouter";
import { useLive } from "../../api/live.ts";
import { seg } from "../../api/client.ts";
import type { Topic } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { bytes, count, plural, rate, retention } from "../../lib/format.ts";
import { integer, maxInt } from "../../lib/parse.ts";
import { useQuery } from "../../lib/url.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { Field } from "../../parts/Field.tsx";
import { Menu } from "../../parts/Menu.tsx";
import { NotFound, Page } from "../../parts/Page.tsx";
import { Sampled } from "../../parts/Sampled.tsx";
import { type Level, Note, Status } from "../../parts/Status.tsx";
import { Tabs } from "../../parts/Tabs.tsx";
import { TextField, TrimmedInput, useInput } from "../../parts/TextField.tsx";
import { HiddenSizes } from "../../shell/Health.tsx";
import { AccessCheck } from "../access/AccessCheck.tsx";
import { OwnClientErrors } from "../access/Denials.tsx";
import { ConfigTab } from "./ConfigTab.tsx";
import { DeleteRecordsDialog } from "./DeleteRecordsDialog.tsx";
import { GroupsTab } from "./GroupsTab.tsx";
import { MessagesTab } from "./MessagesTab.tsx";
import { PartitionsTab } from "./PartitionsTab.tsx";
import { DataFlowTab } from "./DataFlowTab.tsx";
import { OnDeadLetter } from "./MessageTable.tsx";
import { focusProduceForm } from "./ProducePanel.tsx";

const StatisticsTab = lazy(() => import("./StatisticsTab.tsx"));
const SchemasTab = lazy(() => import("./SchemasTab.tsx"));
const TableTab = lazy(() => import("./TableTab.tsx"));
const DeadLettersTab = lazy(() => import("./DeadLettersTab.tsx"));

type Open = "partitions" | "clone" | "protect" | "unprotect" | "purge" | "records" | "delete";

/** The page of a topic, with its actions and tabs. */
export default function TopicPage({ topic, tab }: { topic: string; tab: string }) {
  const { id, readOnly, schemaRegistry, denied } = useCluster();
  const [query, setQuery] = useQuery();
  const [open, setOpen] = useState<Open>();
  const [deletions, setDeletions] = useState(0); // the key of the tabs that list records, so that they reload
  const [topicId, setTopicId] = useState<string>();
  const [hasDeadLetters, setHasDeadLetters] = useState(false);

  const live = useLive<Topic>({ kind: "topic", cluster: id, topic });
  const details = live.data;
  // A topic that has been created again has none of the records that are listed.
  if (details && details.id !== topicId) {
    setTopicId(details.id);
    if (topicId) setDeletions(deletions + 1);
  }

  const tabUrl = (name: string) => to.topic(id, topic, name);
  const [, navigate] = useLocation();

  // The form is next to the records, where an open record takes its place.
  const producing = tab === "messages" && Boolean(query.get("produce")) && !query.get("message");
  const produce = () => {
    if (tab !== "messages") navigate(`${tabUrl("messages")}?produce=1`);
    else if (!producing) setQuery({ produce: "1", message: null });
    requestAnimationFrame(focusProduceForm);
  };

  const protection = {
    name: details?.protected ? "Remove protection…" : "Protect from deletion…",
    run: () => setOpen(details?.protected ? "unprotect" : "protect"),
    denied: denied("topic", "ALTER_CONFIGS"),
  };

  if (live.error?.code === "UNKNOWN_TOPIC_OR_PARTITION")
    return <NotFound title={topic} crumbs={<Link href={to.cluster(id, "topics")}>Topics</Link>} what="topic" />;

  return (
    <Page
      title={topic}
      crumbs={<Link href={to.cluster(id, "topics")}>Topics</Link>}
      aside={details && <Summary topic={details} />}
      actions={
        <>
          {!readOnly && denied("topic", "WRITE") && <span className="muted">{denied("topic", "WRITE")}</span>}
          <button
            type="button"
            className={producing ? "btn" : "btn primary"}
            aria-controls="produce"
            aria-expanded={producing}
            {...disabledBy(denied("topic", "WRITE"))}
            onClick={produce}
          >
            Produce
          </button>
          <Menu
            label="More"
            items={[
              { name: "Add partitions…", run: () => setOpen("partitions"), denied: denied("topic", "ALTER") },
              { name: "Clone…", run: () => setOpen("clone"), denied: denied("topic", "DESCRIBE_CONFIGS") },
              { name: "Dead letters", run: () => navigate(tabUrl("dead-letters")) },
              ...(details?.protectable ? [protection] : []),
              { name: "Delete records…", run: () => setOpen("records"), denied: denied("topic", "DELETE") },
              { name: "Purge…", run: () => setOpen("purge"), denied: denied("topic", "DELETE"), danger: true },
              {
                name: "Delete topic…",
                run: () => setOpen("delete"),
                denied: denied("topic", "DELETE") ?? (details?.deletionDisabled ? "delete.topic.enable is false." : undefined),
                danger: true,
              },
            ]}
          />
        </>
      }
    >
      {live.error && (
        <Note level="bad">
          {live.error.message} {live.error.hint}
        </Note>
      )}
      <HiddenSizes />
      <OwnClientErrors topic={topic} />
      <Tabs
        label="Topic tabs"
        tabs={[
          { name: "Records", to: tabUrl("messages") },
          ...(tab === "dead-letters" || hasDeadLetters ? [{ name: "Dead letters", to: tabUrl("dead-letters") }] : []),
          { name: "Data flow", to: tabUrl("flow") },
          { name: "Partitions", to: tabUrl("partitions") },
          { name: "Groups", to: tabUrl("groups") },
          ...(schemaRegistry || tab === "schemas" ? [{ name: "Schemas", to: tabUrl("schemas") }] : []),
          { name: "Table", to: tabUrl("table") },
          { name: "Config", to: tabUrl("config") },
          { name: "Access", to: tabUrl("access") },
          { name: "Statistics", to: tabUrl("statistics") },
        ]}
      />
      {tab === "messages" && (
        <OnDeadLetter value={setHasDeadLetters}>
          <MessagesTab key={deletions} topic={topic} partitions={details?.partitions ?? 0} />
        </OnDeadLetter>
      )}
      {tab === "statistics" && (
        <Suspense fallback={null}>
          <StatisticsTab topic={topic} />
        </Suspense>
      )}
      {tab === "dead-letters" && (
        <Suspense fallback={null}>
          <DeadLettersTab key={deletions} topic={topic} />
        </Suspense>
      )}
      {tab === "schemas" && (
        <Suspense fallback={null}>
          <SchemasTab topic={topic} />
        </Suspense>
      )}
      {tab === "table" && (
        <Suspense fallback={null}>
          <TableTab topic={topic} />
        </Suspense>
      )}
      {tab === "partitions" && details && <PartitionsTab topic={details} />}
      {tab === "groups" && <GroupsTab topic={topic} />}
      {tab === "config" && <ConfigTab topic={topic} isProtected={Boolean(details?.protected)} />}
      {tab === "access" && <AccessCheck topic={topic} />}
      {tab === "flow" && <DataFlowTab topic={topic} />}
      {open && details && (
        <Dialogs open={open} topic={details} onClose={() => setOpen(undefined)} onDeleted={() => setDeletions(deletions + 1)} />
      )}
    </Page>
  );
}

function healthOf({ offline, underReplicated, staleSince }: Topic): { level: Level; label: string } {
  if (offline > 0) return { level: "bad", label: `${offline} offline` };
  if (underReplicated > 0) return { level: "warning", label: `${underReplicated} under-replicated` };
  if (staleSince !== undefined) return { level: "unknown", label: "status unknown" };
  return { level: "good", label: "in sync" };
}

function Summary({ topic }: { topic: Topic }) {
  const { id } = useCluster();
  const health = healthOf(topic);
  const records = topic.records === "-1" ? "" : `${topic.exact ? "" : "at most "}${plural(topic.records, "record")} · `;
  return (
    <span className="row muted">
      <Status level={health.level} pill>
        {health.label}
      </Status>
      {topic.protected && (
        <Link href={`${to.topic(id, topic.name, "config")}?config=deletion.protection`} title="deletion.protection.enable is true">
          <Status level="info" pill>
            protected from deletion
          </Status>
        </Link>
      )}
      {plural(topic.partitions, "partition")} · replication factor {topic.replicationFactor} ·{" "}
      <Sampled staleSince={topic.staleSince}>{records}</Sampled>
      {topic.bytes !== "-1" && `${bytes(topic.bytes)}${topic.tiered ? " local, tiered" : ""} · `}
      {topic.cleanupPolicy && (
        <span>
          <Link href={to.topic(id, topic.name, "config")} title="When old records are removed">
            {topic.cleanupPolicy === "compact" ? "cleanup" : "retention"}: {retention(topic)}
          </Link>{" "}
          ·{" "}
        </span>
      )}
      {rate(topic.in, " records")}
    </span>
  );
}

function Dialogs({ open, topic, onClose, onDeleted }: { open: Open; topic: Topic; onClose: () => void; onDeleted: () => void }) {
  const { id } = useCluster();
  const [, navigate] = useLocation();
  const [value, setValue] = useState("");
  const total = useInput(integer(topic.partitions + 1, maxInt));
  const path = api(id, `/topics/${seg(topic.name)}`);

  switch (open) {
    case "partitions":
      return (
        <ChangeDialog
          title="Add partitions"
          action="Add"
          onClose={onClose}
          change={total.value ? { method: "POST", path: `${path}/partitions`, body: { total: Number(total.value) } } : undefined}
        >
          <TextField
            label="New partition count"
            hint={`Currently ${count(topic.partitions)}`}
            input={total}
            data-first
            inputMode="numeric"
          />
          <Note level="warning">
            Adding partitions changes the key-to-partition mapping, so new records for a key may go to a different partition. This cannot be
            undone.
          </Note>
        </ChangeDialog>
      );
    case "clone":
      return (
        <ChangeDialog
          title={`Clone ${topic.name}`}
          action="Clone"
          onClose={onClose}
          onDone={() => setTimeout(() => navigate(to.topic(id, value)))}
          change={value ? { method: "POST", path: `${path}/clone`, body: { name: value } } : undefined}
        >
          <Field
            label="New topic name"
            hint="The new topic will have the same partition count, replication factor and configs. Records are not copied"
          >
            <TrimmedInput data-first value={value} onChange={setValue} />
          </Field>
        </ChangeDialog>
      );
    case "protect":
      return (
        <ChangeDialog
          title={`Protect ${topic.name}`}
          action="Protect"
          onClose={onClose}
          change={{ method: "PATCH", path: `${path}/configs`, body: { set: { "deletion.protection.enable": "true" } } }}
        >
          <p>Requests to delete this topic or its records will be rejected. Retention and compaction will still delete records.</p>
        </ChangeDialog>
      );
    case "unprotect":
      return (
        <ChangeDialog
          title={`Remove the protection of ${topic.name}`}
          action="Remove"
          danger
          onClose={onClose}
          change={{ method: "PATCH", path: `${path}/configs`, body: { unset: ["deletion.protection.enable"] } }}
        >
          <p>Anyone with permission will be able to delete this topic and its records.</p>
        </ChangeDialog>
      );
    case "records":
      return <DeleteRecordsDialog topic={topic} onClose={onClose} onDone={onDeleted} />;
    case "purge":
      return (
        <ChangeDialog
          title={`Purge ${topic.name}`}
          action="Purge"
          danger
          confirm={topic.name}
          onClose={onClose}
          change={{ method: "POST", path: `${path}/purge` }}
          onDone={onDeleted}
        >
          <p>All records in this topic will be permanently deleted. The topic will be kept, and its offsets will not be reset.</p>
        </ChangeDialog>
      );
    case "delete":
      return (
        <ChangeDialog
          title={`Delete ${topic.name}`}
          action="Delete"
          danger
          confirm={topic.name}
          onClose={onClose}
          change={{ method: "DELETE", path }}
          onDone={() => setTimeout(() => navigate(to.cluster(id, "topics")))}
        >
          <p>This topic and all its records will be permanently deleted.</p>
        </ChangeDialog>
      );
  }
}
