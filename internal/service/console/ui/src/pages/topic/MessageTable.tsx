import { createContext, type ReactNode, useContext, useEffect, useEffectEvent, useState } from "react";
import type { Message, Payload, Produced } from "../../api/types.ts";
import { bytes, time, type Zone } from "../../lib/format.ts";
import { typing } from "../../lib/keys.ts";
import { messageId, oneLine } from "../../lib/message.ts";
import { usePhone } from "../../lib/phone.ts";
import { useSettings } from "../../lib/settings.ts";
import { type Column, DataTable } from "../../parts/DataTable.tsx";
import { Note } from "../../parts/Status.tsx";
import { schemaName } from "../schemas/schemas.ts";
import css from "./Messages.module.css";
import type { View } from "./messageQuery.ts";
import { wrote } from "./written.ts";

/** What every list of records has, whether it is paged, a search or a live tail. */
export interface ListProps {
  topic: string;
  view: View;
  /** The messageId of the open record, or "" if there is none. */
  selected: string;
  /** Whether a panel takes up part of the width, which leaves room for only the main columns. */
  narrow: boolean;
  onOpen: (m: Message) => void;
  onClose: () => void;
  /** The result of the last produce request, whose records are marked as new. */
  written?: Produced;
  /** Is told how many of those records the list has. */
  onListed: (count: number) => void;
}

interface Props extends ListProps {
  total: number;
  row: (i: number) => Message | undefined;
  empty: ReactNode;
}

type Reveal = (row: { index: number }) => void;

/** Is told when a table has a record whose headers mark it as a dead letter. */
export const OnDeadLetter = createContext<(found: true) => void>(() => undefined);

/** A table of records. Clicking a row opens its details; the arrow keys move between records and Escape closes the details. */
export function MessageTable(props: Props) {
  const { zone } = useSettings();
  const phone = usePhone();
  const [reveal, setReveal] = useState<{ index: number }>();
  useArrowKeys(props, setReveal);
  useNewRows(props, setReveal);

  const wideShape = props.selected ? {} : { minWidth: (props.narrow ? 480 : 720) + 120 * props.view.fields.length };
  const shape = phone ? { rowHeight: 52, headless: true } : wideShape;

  // A live tail can hold 100,000 records, too many to inspect on each render.
  const sample = Array.from({ length: Math.min(props.total, 500) }, (_, i) => props.row(i));
  const schemaError = sample.flatMap((m) => [m?.value, m?.key]).find((part) => part?.schema && part.error)?.error;
  const hasDeadLetter = sample.some((m) => m?.deadLetter);

  const onDeadLetter = useContext(OnDeadLetter);
  useEffect(() => {
    if (hasDeadLetter) onDeadLetter(true);
  }, [hasDeadLetter, onDeadLetter]);

  return (
    <>
      {schemaError && <Note level="warning">Some records are shown as raw bytes. {schemaError}</Note>}
      <DataTable
        key={phone ? "phone" : "wide"}
        label="Records"
        columns={phone ? compactColumns(zone, props) : columns(zone, props)}
        total={props.total}
        partial
        row={props.row}
        rowKey={messageId}
        rowHeight={32}
        selected={(m) => messageId(m) === props.selected}
        marked={(m) => isNew(m, props.written)}
        onRow={props.onOpen}
        reveal={reveal}
        empty={props.empty}
        height="calc(100vh - 300px)"
        {...shape}
      />
    </>
  );
}

const isNew = (message: Message | undefined, written?: Produced) => Boolean(message && written && wrote(written, message));

/** Counts the rows of the records that were just produced, and scrolls to the first when it appears. */
function useNewRows({ total, row, written, onListed }: Props, reveal: Reveal): void {
  // A live tail has its newest records first, and can hold too many to inspect on each render.
  const inspected = written ? Math.min(total, written.written + 5000) : 0;
  const indexes = Array.from({ length: inspected }, (_, i) => i).filter((i) => isNew(row(i), written));

  const listed = indexes.length;
  useEffect(() => {
    onListed(listed);
    return () => onListed(0);
  }, [listed, onListed]);

  // The index is not a dependency, so that a live tail does not scroll along as the row moves down.
  const revealFirst = useEffectEvent(() => reveal({ index: indexes[0]! }));
  const found = listed > 0;
  useEffect(() => {
    if (found) revealFirst();
  }, [found, written]);
}

/** Handles keyboard navigation while a record is open. */
function useArrowKeys({ total, row, selected, onOpen, onClose }: Props, reveal: Reveal): void {
  // The effect has no dependency list, so that the listener sees the current rows.
  useEffect(() => {
    if (!selected) return;

    const onKey = (e: KeyboardEvent) => {
      const step = { ArrowDown: 1, ArrowUp: -1 }[e.key];
      if (!step && e.key !== "Escape") return;
      if (e.defaultPrevented || e.ctrlKey || e.metaKey || e.altKey) return;
      if (typing(e.target) || document.querySelector("dialog[open], :popover-open")) return;

      if (!step) return onClose();
      if (e.target instanceof Element && e.target.closest("pre")) return; // let the arrow keys scroll it
      e.preventDefault();

      // If the open record is not in the list, either arrow opens the first one.
      let at = 0;
      while (at < total && (row(at) === undefined || messageId(row(at)!) !== selected)) at++;
      const next = at < total ? at + step : 0;
      const message = row(next);
      if (!message) return;
      reveal({ index: next });
      onOpen(message);
    };

    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  });
}

function OpenButton({ message, onOpen, at }: { message: Message; onOpen: (message: Message) => void; at?: string }) {
  return (
    <button
      type="button"
      className={css.open}
      aria-label={`Open partition ${message.partition} offset ${message.offset}${at ? ` at ${at}` : ""}`}
      onClick={() => onOpen(message)}
    >
      {at ?? message.offset}
    </button>
  );
}

const newBadge = <span className={`${css.outcome} ${css.new}`}>new</span>;

function columns(zone: Zone, { view, selected, narrow, onOpen, written }: Props): Column<Message>[] {
  const value: Column<Message> = {
    id: "value",
    title: "Value",
    preview: true,
    width: view.fields.length > 0 ? "minmax(136px, 2fr)" : "minmax(200px, 4fr)",
    cell: (m) => <Value message={m} q={view.q} />,
  };
  const keyWidth = `fit-content(${narrow ? 140 : 320}px)`;
  const all: Column<Message>[] = [
    {
      id: "partition",
      title: "Partition",
      width: "72px",
      num: true,
      cell: (m) => (
        <>
          {isNew(m, written) && newBadge}
          {m.partition}
        </>
      ),
    },
    { id: "offset", title: "Offset", width: "80px", num: true, cell: (m) => <OpenButton message={m} onOpen={onOpen} /> },
    { id: "time", title: "Time", width: "196px", cell: (m) => time(m.timestamp, zone) },
    { id: "key", title: "Key", preview: true, width: keyWidth, cell: (m) => <Line payload={m.key} q={view.q} /> },
    ...view.fields.map(
      (name, i): Column<Message> => ({
        id: name,
        title: name.replace(/^value\./, ""),
        width: "fit-content(240px)",
        preview: true,
        cell: (m) => {
          const text = m.fields?.[i];
          return text ? (
            <span className="mono" title={text}>
              <Highlighted text={text} q={view.q} />
            </span>
          ) : (
            <span className="muted">–</span>
          );
        },
      }),
    ),
    value,
    { id: "size", title: "Size", width: "80px", num: true, cell: (m) => bytes(m.key.size + m.value.size) },
  ];
  if (selected) return [...all.filter((c) => ["partition", "offset", "key"].includes(c.id)), value];
  return narrow ? all.filter((c) => c.id !== "time" && c.id !== "size") : all;
}

/** Returns a two-line layout for narrow screens, with the value first. */
function compactColumns(zone: Zone, { view, onOpen, written }: Props): Column<Message>[] {
  return [
    {
      id: "message",
      title: "Record",
      preview: true,
      width: "minmax(0, 1fr)",
      cell: (m) => (
        <>
          <div className="clip">
            {isNew(m, written) && newBadge}
            <Value message={m} q={view.q} />
          </div>
          <div className={`clip ${css.second}`}>
            <OpenButton message={m} onOpen={onOpen} at={time(m.timestamp, zone).slice(5, 19)} /> {m.partition}-{m.offset} ·{" "}
            <Line payload={m.key} q={view.q} />
          </div>
        </>
      ),
    },
  ];
}

function Value({ message, q }: { message: Message; q: string }) {
  if (message.control) return <span className={css.null}>transaction {message.control}</span>;
  if (message.note) return <>{message.note}</>;
  return (
    <>
      <OutcomeBadge message={message} />
      {message.deadLetter && <span className={`${css.outcome} ${css.deadLetter}`}>dead letter</span>}
      <Line payload={message.value} q={q} tombstone />
    </>
  );
}

/** Shows a badge on a record whose transaction is aborted or still open. */
export function OutcomeBadge({ message }: { message: Message }) {
  if (message.outcome !== "aborted" && message.outcome !== "open") return null;
  return (
    <span
      className={`${css.outcome} ${css[message.outcome]}`}
      title={
        message.outcome === "aborted"
          ? "The transaction was aborted. read_committed consumers will skip this record."
          : "The transaction is still open."
      }
    >
      {message.outcome}
    </span>
  );
}

function Line({ payload, q, tombstone = false }: { payload: Payload; q: string; tombstone?: boolean }) {
  if (payload.null)
    return <span className={`${css.nothing} ${tombstone ? css.tombstone : ""}`}>{tombstone ? "null (tombstone)" : "null"}</span>;
  if (payload.size === 0 && payload.text === undefined) return <span className={css.nothing}>empty</span>;
  return (
    <span className="mono" title={payload.error ?? (payload.schema && schemaName(payload.schema))}>
      {payload.error && <span className={css.nothing}>not decoded</span>}
      {payload.error && " "}
      <Highlighted text={payload.hit ? `… ${payload.hit}` : oneLine(payload)} q={q} />
    </span>
  );
}

/** Highlights the occurrences of the search text. */
function Highlighted({ text, q }: { text: string; q: string }) {
  if (!q) return text;

  const lower = text.toLowerCase();
  const parts: ReactNode[] = [];
  let from = 0;
  for (let at = lower.indexOf(q.toLowerCase()); at >= 0; at = lower.indexOf(q.toLowerCase(), from)) {
    parts.push(text.slice(from, at), <mark key={at}>{text.slice(at, at + q.length)}</mark>);
    from = at + q.length;
  }
  return [...parts, text.slice(from)];
}
