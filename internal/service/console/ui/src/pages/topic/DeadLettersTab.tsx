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
import { StoppedEarly } from "./StoppedEarly.tsx";

const writers: Record<Origin["by"], string> = {
  connect: "Kafka Connect",
  spring: "Spring Kafka",
  share: "Share group",
  streams: "Kafka Streams",
  skip: "An operator who skipped it",
};
const lastAttempts = new Map([
  ["released", "released by the member"],
  ["expired", "its lock expired"],
  ["disconnected", "the member disconnected"],
]);
const lastAttempt = (origin: Origin) => origin.lastAttempt && (lastAttempts.get(origin.lastAttempt) ?? origin.lastAttempt);
const letterId = (letter: DeadLetter) => `${letter.partition}-${letter.offset}`;

/** Lists the records in a dead letter topic with their errors, and redrives them to their source topics. */
export default function DeadLettersTab({ topic }: { topic: string }) {
  const { id: cluster, readOnly } = useCluster();
  const { zone } = useSettings();
  const [query, setQuery] = useQuery();
  const [selected, setSelected] = useState<ReadonlyMap<string, DeadLetter>>(new Map());
  const [redrive, setRedrive] = useState<Redrive>();
  const [open, setOpen] = useState<DeadLetter>();

  const q = query.get("q") ?? "";
  const cursor = query.get("cursor") ?? "";
  const path = api(cluster, `/topics/${seg(topic)}/dead-letters`);
  const deserializers = readDeserializers(cluster, topic);
  const loaded = useLoad(`${path}/${q}/${cursor}`, (signal) => get<DeadLetterPage>(path, { q, cursor, ...deserializers }, signal));

  // A record can be redriven only if its origin is known. Other pages may have such records.
  const redrivable = loaded.data?.next || loaded.data?.previous || loaded.data?.letters.some((letter) => letter.origin);

  const toggle = (letter: DeadLetter) => {
    const next = new Map(selected);
    if (!next.delete(letterId(letter))) next.set(letterId(letter), letter);
    setSelected(next);
  };

  const columns: Column<DeadLetter>[] = [
    {
      id: "select",
      title: "",
      head: <span className="sr">Select</span>,
      width: "20px",
      cell: (letter) => (
        <input
          type="checkbox"
          aria-label={`Select partition ${letter.partition}, offset ${letter.offset}`}
          disabled={!letter.origin}
          checked={selected.has(letterId(letter))}
          onChange={() => toggle(letter)}
        />
      ),
    },
    {
      id: "why",
      title: "Error",
      width: "minmax(200px, 3fr)",
      value: (letter) => letter.origin && errorSummary(letter.origin),
      cell: (letter) =>
        letter.origin ? (
          <button type="button" className="btn text" onClick={() => setOpen(letter)}>
            {errorSummary(letter.origin).replace(/^(.{240}).+/su, "$1…")}
            {letter.origin.lastAttempt && ` Last attempt: ${lastAttempt(letter.origin)}.`}
          </button>
        ) : (
          <span className="muted">no error headers</span>
        ),
    },
    {
      id: "from",
      title: "Source",
      width: "minmax(140px, 2fr)",
      value: (letter) => letter.origin && `${letter.origin.topic} ${letter.origin.partition}@${letter.origin.offset}`,
      cell: (letter) => (letter.origin ? <SourceLink origin={letter.origin} /> : <span className="muted">unknown</span>),
    },
    {
      id: "time",
      title: "Failed at",
      width: "200px",
      value: (letter) => amount(letter.timestamp),
      cell: (letter) => time(letter.timestamp, zone),
    },
    {
      id: "key",
      title: "Key",
      preview: true,
      width: "fit-content(280px)",
      value: (letter) => (letter.key.null ? "null" : oneLine(letter.key)),
      cell: (letter) => <span className="mono">{letter.key.null ? "null" : oneLine(letter.key)}</span>,
    },
    {
      id: "state",
      title: "State",
      width: "112px",
      value: (letter) => (letter.sentBack ? "redriven" : letter.origin && "pending"),
      cell: (letter) => {
        if (letter.sentBack) return <Status level="good">redriven</Status>;
        return letter.origin ? <Status level="none">pending</Status> : "–";
      },
    },
  ];

  return (
    <div className="stack">
      <div className="row">
        <Search label="Search dead letters" value={q} onChange={(q) => setQuery({ q, cursor: null }, true)} />
        {selected.size > 0 && (
          <button
            type="button"
            className="btn primary"
            disabled={readOnly}
            onClick={() =>
              setRedrive({ records: [...selected.values()].map((letter) => ({ partition: letter.partition, offset: letter.offset })) })
            }
          >
            Redrive {count(selected.size)}…
          </button>
        )}
        <button
          type="button"
          className="btn"
          disabled={readOnly || !redrivable}
          onClick={() => setRedrive(q ? { q, ...deserializers } : {})}
        >
          Redrive {q ? "all matching" : "all"}…
        </button>
        {loaded.data && (
          <span className="muted">
            {plural(loaded.data.total, "record")}, {count(loaded.data.sentBack)} redriven
          </span>
        )}
      </div>
      {loaded.data?.problem && <Note level="warning">Failed to load the redrive history: {loaded.data.problem}</Note>}
      {loaded.data?.progress.warning && <Note level="warning">{loaded.data.progress.warning}</Note>}
      {loaded.data && <StoppedEarly progress={loaded.data.progress} />}
      <Show of={loaded}>
        {(page) =>
          page.letters.length === 0 && !page.next && !page.previous ? (
            <Empty title={q ? "No matching records" : "No dead letters"} guide="use/console">
              Records appear here when a consumer fails to process them and writes them to this topic.
            </Empty>
          ) : (
            <>
              <DataTable
                label="Dead letters"
                columns={columns}
                total={page.letters.length}
                partial={Boolean(page.previous || page.next)}
                row={(i) => page.letters[i]}
                rowKey={letterId}
                minWidth={860}
                selected={(letter) => selected.has(letterId(letter))}
                onRow={setOpen}
              />
              {(page.previous || page.next) && (
                <div className="row">
                  <button
                    type="button"
                    className="btn small"
                    disabled={!page.previous}
                    onClick={() => setQuery({ cursor: page.previous ?? null })}
                  >
                    Newer
                  </button>
                  <button type="button" className="btn small" disabled={!page.next} onClick={() => setQuery({ cursor: page.next ?? null })}>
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
            setRedrive({ records: [{ partition: open.partition, offset: open.offset }] });
          }}
        />
      )}
      {redrive && (
        <RedriveDialog
          topic={topic}
          request={redrive}
          onClose={() => setRedrive(undefined)}
          onDone={() => {
            setSelected(new Map());
            loaded.reload();
          }}
        />
      )}
    </div>
  );
}

/** Returns the simple name of the exception and its message. */
function errorSummary(origin: Origin): string {
  return (
    [origin.error?.split(".").at(-1), origin.message].filter(Boolean).join(": ") ||
    `Not processed by ${origin.reader ?? writers[origin.by]}`
  );
}

function SourceLink({ origin }: { origin: Origin }) {
  const { id: cluster } = useCluster();
  const known = origin.partition >= 0 && origin.offset !== "-1";
  return (
    <Link href={`${to.topic(cluster, origin.topic)}${known ? `?from=offset&offset=${origin.offset}&partitions=${origin.partition}` : ""}`}>
      {origin.topic}
      {known && ` ${origin.partition}@${origin.offset}`}
    </Link>
  );
}

function DeadLetterDialog({
  topic,
  letter,
  onClose,
  onSend,
}: {
  topic: string;
  letter: DeadLetter;
  onClose: () => void;
  onSend: () => void;
}) {
  const { id: cluster, readOnly } = useCluster();
  const origin = letter.origin;
  return (
    <Dialog title={`Partition ${letter.partition}, offset ${letter.offset}`} onClose={onClose} wide>
      {origin && (
        <>
          <p>{errorSummary(origin)}</p>
          <Facts
            facts={[
              ["Source", <SourceLink origin={origin} />],
              ["Written by", writers[origin.by]],
              ["Consumer", origin.reader || "–"],
              ["Delivery attempts", origin.attempts ? count(origin.attempts) : "–"],
              origin.by === "share" && ["Last attempt", lastAttempt(origin) ?? "–"],
              ["Exception", origin.error || "–"],
              ["State", letter.sentBack ? "redriven" : "pending"],
            ]}
          />
          {origin.trace && (
            <pre className="input mono" tabIndex={0} aria-label="Stack trace">
              {origin.trace}
            </pre>
          )}
        </>
      )}
      <DialogButtons>
        <Link className="btn" href={`${to.topic(cluster, topic)}?message=${letterId(letter)}`}>
          View record
        </Link>
        <button type="button" className="btn primary" disabled={readOnly || !origin} onClick={onSend}>
          Redrive…
        </button>
      </DialogButtons>
    </Dialog>
  );
}
