import { useState } from "react";
import { Link } from "wouter";
import { get, seg } from "../../api/client.ts";
import type { DeadLetter, DeadLetterPage, Origin, Redrive } from "../../api/types.ts";
import { api, to, useCluster } from "../../lib/cluster.ts";
import { count, plural, time } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { oneLine } from "../../lib/message.ts";
import { amount } from "../../lib/order.ts";
import { useSettings } from "../../lib/settings.ts";
import { useQuery } from "../../lib/url.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Dialog, DialogButtons } from "../../parts/Dialog.tsx";
import { Search } from "../../parts/Field.tsx";
import { Show } from "../../parts/Page.tsx";
import { Empty, Facts } from "../../parts/Plain.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import { readDeserializers } from "./deserializers.ts";
import { RedriveDialog } from "./RedriveDialog.tsx";

const writers: Record<Origin["by"], string> = {
  connect: "Kafka Connect",
  spring: "Spring Kafka",
  share: "Share group",
  streams: "Kafka Streams",
  skip: "An operator who skipped it",
};
const id = (l: DeadLetter) => `${l.partition}-${l.offset}`;

/** Lists the records in a dead letter topic with their errors, and redrives them to their source topics. */
export default function DeadLettersTab({ topic }: { topic: string }) {
  const { id: cluster, readOnly } = useCluster();
  const { zone } = useSettings();
  const [query, set] = useQuery();
  const [selected, setSelected] = useState<ReadonlyMap<string, DeadLetter>>(new Map());
  const [sending, setSending] = useState<Redrive>();
  const [open, setOpen] = useState<DeadLetter>();

  const q = query.get("q") ?? "";
  const cursor = query.get("cursor") ?? "";
  const path = api(cluster, `/topics/${seg(topic)}/dead-letters`);
  const deserializers = readDeserializers(cluster, topic);
  const page = useLoad(`${path}/${q}/${cursor}`, (signal) => get<DeadLetterPage>(path, { q, cursor, ...deserializers }, signal));

  // A record can be redriven only if its origin is known. Other pages may have such records.
  const redrivable = page.data?.next || page.data?.previous || page.data?.letters.some((l) => l.origin);

  const toggle = (l: DeadLetter) => {
    const next = new Map(selected);
    if (!next.delete(id(l))) next.set(id(l), l);
    setSelected(next);
  };

  const columns: Column<DeadLetter>[] = [
    {
      id: "select",
      title: "",
      head: <span className="sr">Select</span>,
      width: "20px",
      cell: (l) => (
        <input
          type="checkbox"
          aria-label={`Select partition ${l.partition}, offset ${l.offset}`}
          disabled={!l.origin}
          checked={selected.has(id(l))}
          onChange={() => toggle(l)}
        />
      ),
    },
    {
      id: "why",
      title: "Error",
      width: "minmax(200px, 3fr)",
      value: (l) => l.origin && errorSummary(l.origin),
      cell: (l) =>
        l.origin ? (
          <button type="button" className="btn text" onClick={() => setOpen(l)}>
            {errorSummary(l.origin).replace(/^(.{240}).+/su, "$1…")}
          </button>
        ) : (
          <span className="muted">no error headers</span>
        ),
    },
    {
      id: "from",
      title: "Source",
      width: "minmax(140px, 2fr)",
      value: (l) => l.origin && `${l.origin.topic} ${l.origin.partition}@${l.origin.offset}`,
      cell: (l) => (l.origin ? <SourceLink origin={l.origin} /> : <span className="muted">unknown</span>),
    },
    { id: "time", title: "Failed at", width: "200px", value: (l) => amount(l.timestamp), cell: (l) => time(l.timestamp, zone) },
    {
      id: "key",
      title: "Key",
      preview: true,
      width: "fit-content(280px)",
      value: (l) => (l.key.null ? "null" : oneLine(l.key)),
      cell: (l) => <span className="mono">{l.key.null ? "null" : oneLine(l.key)}</span>,
    },
    {
      id: "state",
      title: "State",
      width: "112px",
      value: (l) => (l.sentBack ? "redriven" : l.origin && "pending"),
      cell: (l) => (l.sentBack ? <Status level="good">redriven</Status> : l.origin ? <Status level="none">pending</Status> : "–"),
    },
  ];

  return (
    <div className="stack">
      <div className="row">
        <Search label="Search dead letters" value={q} onChange={(q) => set({ q, cursor: null }, true)} />
        {selected.size > 0 && (
          <button
            type="button"
            className="btn primary"
            disabled={readOnly}
            onClick={() => setSending({ records: [...selected.values()].map((l) => ({ partition: l.partition, offset: l.offset })) })}
          >
            Redrive {count(selected.size)}…
          </button>
        )}
        <button
          type="button"
          className="btn"
          disabled={readOnly || !redrivable}
          onClick={() => setSending(q ? { q, ...deserializers } : {})}
        >
          Redrive {q ? "all matching" : "all"}…
        </button>
        {page.data && (
          <span className="muted">
            {plural(page.data.total, "record")}, {count(page.data.sentBack)} redriven
          </span>
        )}
      </div>
      {page.data?.problem && <Note level="warning">Failed to load the redrive history: {page.data.problem}</Note>}
      {page.data?.progress.warning && <Note level="warning">{page.data.progress.warning}</Note>}
      <Show of={page}>
        {(p) =>
          p.letters.length === 0 ? (
            <Empty title={q ? "No matching records" : "No dead letters"} guide="use/console">
              Records appear here when a consumer fails to process them and writes them to this topic.
            </Empty>
          ) : (
            <>
              <DataTable
                label="Dead letters"
                columns={columns}
                total={p.letters.length}
                partial={Boolean(p.previous || p.next)}
                row={(i) => p.letters[i]}
                rowKey={id}
                minWidth={860}
                selected={(l) => selected.has(id(l))}
                onRow={setOpen}
              />
              {(p.previous || p.next) && (
                <div className="row">
                  <button type="button" className="btn small" disabled={!p.previous} onClick={() => set({ cursor: p.previous ?? null })}>
                    Newer
                  </button>
                  <button type="button" className="btn small" disabled={!p.next} onClick={() => set({ cursor: p.next ?? null })}>
                    Older
                  </button>
                </div>
              )}
            </>
          )
        }
      </Show>
      {open && (
        <DeadLetterDialog
          topic={topic}
          letter={open}
          onClose={() => setOpen(undefined)}
          onSend={() => {
            setOpen(undefined);
            setSending({ records: [{ partition: open.partition, offset: open.offset }] });
          }}
        />
      )}
      {sending && (
        <RedriveDialog
          topic={topic}
          request={sending}
          onClose={() => setSending(undefined)}
          onDone={() => {
            setSelected(new Map());
            page.reload();
          }}
        />
      )}
    </div>
  );
}

/** Returns the simple name of the exception and its message. */
function errorSummary(o: Origin): string {
  return [o.error?.split(".").at(-1), o.message].filter(Boolean).join(": ") || `Not processed by ${o.reader ?? writers[o.by]}`;
}

function SourceLink({ origin: o }: { origin: Origin }) {
  const { id: cluster } = useCluster();
  const known = o.partition >= 0 && o.offset !== "-1";
  return (
    <Link href={`${to.topic(cluster, o.topic)}${known ? `?from=offset&offset=${o.offset}&partitions=${o.partition}` : ""}`}>
      {o.topic}
      {known && ` ${o.partition}@${o.offset}`}
    </Link>
  );
}

function DeadLetterDialog({
  topic,
  letter: l,
  onClose,
  onSend,
}: {
  topic: string;
  letter: DeadLetter;
  onClose: () => void;
  onSend: () => void;
}) {
  const { id: cluster, readOnly } = useCluster();
  const o = l.origin;
  return (
    <Dialog title={`Partition ${l.partition}, offset ${l.offset}`} onClose={onClose} wide>
      {o && (
        <>
          <p>{errorSummary(o)}</p>
          <Facts
            facts={[
              ["Source", <SourceLink origin={o} />],
              ["Written by", writers[o.by]],
              ["Consumer", o.reader || "–"],
              ["Delivery attempts", o.attempts ? count(o.attempts) : "–"],
              ["Exception", o.error || "–"],
              ["State", l.sentBack ? "redriven" : "pending"],
            ]}
          />
          {o.trace && (
            <pre className="input mono" tabIndex={0} aria-label="Stack trace">
              {o.trace}
            </pre>
          )}
        </>
      )}
      <DialogButtons>
        <Link className="btn" href={`${to.topic(cluster, topic)}?message=${id(l)}`}>
          View record
        </Link>
        <button type="button" className="btn primary" disabled={readOnly || !o} onClick={onSend}>
          Redrive…
        </button>
      </DialogButtons>
    </Dialog>
  );
}
