import { useEffect, useRef, useState } from "react";
import { ApiError } from "../../api/client.ts";
import { follow } from "../../api/live.ts";
import type { TailEvent, TailStatus } from "../../api/types.ts";
import { useCluster } from "../../lib/cluster.ts";
import { count, rate } from "../../lib/format.ts";
import { Ring } from "../../lib/message.ts";
import { Icon } from "../../parts/Icon.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import css from "./Messages.module.css";
import { type ListProps, MessageTable } from "./MessageTable.tsx";

/** The maximum number of records that a live tail retains. */
const maxRecords = 100_000;

/** Shows new records as they arrive, newest first, and counts dropped records. */
export function LiveTail(list: ListProps) {
  const { topic, view } = list;
  const { id } = useCluster();
  // The ring is changed in place, and rerender shows the changes at most once per frame.
  const ring = useRef(new Ring(maxRecords));
  const tail = useRef<ReturnType<typeof follow>>(null);
  const [, rerender] = useState(0);
  const [status, setStatus] = useState<TailStatus>();
  const [error, setError] = useState<ApiError>();
  const [paused, setPaused] = useState(false);

  // The effect runs once, because the cluster, the topic and the view are part of this component's key.
  useEffect(() => {
    let frame = 0;
    const handle = (event: TailEvent) => {
      ring.current.add(event.messages ?? []);
      if (event.hello) setPaused(false); // the tail may have restarted
      if (event.status) setStatus(event.status);
      if (event.error) setError(new ApiError(event.error.code, event.error.message, event.error.hint));
      else if (event.messages ?? event.hello) setError(undefined);
      frame ||= requestAnimationFrame(() => {
        frame = 0;
        rerender((n) => n + 1);
      });
    };

    const { partitions, q, filter, isolation, fields, deserializers } = view;
    tail.current = follow(id, topic, { partitions, q, filter, isolation, fields, ...deserializers, back: 50 }, handle);
    return () => {
      tail.current?.end();
      cancelAnimationFrame(frame);
    };
  }, []);

  const setTailPaused = async (pause: boolean, skip = false) => {
    try {
      await tail.current?.pause(pause, skip);
      setPaused(pause);
    } catch (e) {
      setError(ApiError.of(e));
    }
  };

  const dropped = status && status.dropped !== "0" ? status.dropped : undefined;
  return (
    <div className="stack tight">
      <div className={css.count}>
        <button type="button" className="btn small" onClick={() => void setTailPaused(!paused)}>
          <Icon name={paused ? "play" : "pause"} size={14} /> {paused ? "Resume" : "Pause"}
        </button>
        {paused && (
          <button type="button" className="btn small" onClick={() => void setTailPaused(false, true)}>
            Skip to latest
          </button>
        )}
        {status && (
          <span>
            {rate(status.rate)} · {count(status.seen)} received · {count(status.sent)} shown
          </span>
        )}
        {dropped && <Status level="warning">{count(dropped)} dropped: display rate limit exceeded</Status>}
        {ring.current.evicted > 0 && <span>{count(ring.current.evicted)} older records discarded</span>}
      </div>
      {status?.warning && <Note level="warning">{status.warning}</Note>}
      {error && (
        <Note level="warning">
          {error.message} {error.hint}
        </Note>
      )}
      <MessageTable {...list} total={ring.current.length} row={(i) => ring.current.newest(i)} empty="Waiting for new records…" />
    </div>
  );
}
