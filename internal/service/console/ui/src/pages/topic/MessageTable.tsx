import { createContext, type ReactNode, useContext, useEffect, useState } from "react";
import type { Message, Payload } from "../../api/types.ts";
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

interface Props {
  view: View;
  total: number;
  row: (i: number) => Message | undefined;
  /** The messageId of the open record, or "" if there is none. */
  selected: string;
  onOpen: (m: Message) => void;
  onClose: () => void;
  empty: ReactNode;
}

/** Is told when a table has a record whose headers mark it as a dead letter. */
export const OnDeadLetter = createContext<(found: true) => void>(() => undefined);

/** A table of records. Clicking a row opens its details; the arrow keys move between records and Escape closes the details. */
export function MessageTable(props: Props) {
  const { zone } = useSettings();
  const phone = usePhone();
  const reveal = useArrowKeys(props);

  const wideShape = props.selected ? {} : { minWidth: 720 + 120 * props.view.fields.length };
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
        onRow={props.onOpen}
        reveal={reveal}
        empty={props.empty}
        height="calc(100vh - 300px)"
        {...shape}
      />
    </>
  );
}

/** Handles keyboard navigation while a record is open. Returns the row to scroll into view. */
function useArrowKeys({ total, row, selected, onOpen, onClose }: Props): { index: number } | undefined {
  const [reveal, setReveal] = useState<{ index: number }>();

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
      setReveal({ index: next });
      onOpen(message);
    };

    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  });
  return reveal;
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

function columns(zone: Zone, { view, selected, onOpen }: Props): Column<Message>[] {
  const value: Column<Message> = {
    id: "value",
    title: "Value",
    preview: true,
    width: view.fields.length > 0 ? "minmax(136px, 2fr)" : "minmax(200px, 4fr)",
    cell: (m) => <Value message={m} q={view.q} />,
  };
  const keyWidth = `fit-content(${selected ? 140 : 320}px)`;
  const all: Column<Message>[] = [
    { id: "partition", title: "Partition", width: "64px", num: true, cell: (m) => m.partition },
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
  // The panel of an open record takes up part of the width.
  return selected ? [...all.filter((c) => ["partition", "offset", "key"].includes(c.id)), value] : all;
}

/** Returns a two-line layout for narrow screens, with the value first. */
function compactColumns(zone: Zone, { view, onOpen }: Props): Column<Message>[] {
  return [
    {
      id: "message",
      title: "Record",
      preview: true,
      width: "minmax(0, 1fr)",
      cell: (m) => (
        <>
          <div className="clip">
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
