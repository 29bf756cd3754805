import { useEffect, useRef, useState } from "react";
import { ApiError } from "../../api/client.ts";
import { follow } from "../../api/live.ts";
import type { Message, TailEvent, TailStatus } from "../../api/types.ts";
import { useCluster } from "../../lib/cluster.ts";
import { count, rate } from "../../lib/format.ts";
import { Ring } from "../../lib/message.ts";
import { Icon } from "../../parts/Icon.tsx";
import { Note, Status } from "../../parts/Status.tsx";
import css from "./Messages.module.css";
import type { View } from "./messageQuery.ts";
import { MessageTable } from "./MessageTable.tsx";

/** The maximum number of records that a live tail retains. */
const kept = 100_000;

interface Props {
  topic: string;
  view: View;
  chosen: string;
  onOpen: (m: Message) => void;
  onClose: () => void;
}

/** Shows new records as they arrive, newest first, and counts dropped records. */
export function LiveTail({ topic, view, chosen, onOpen, onClose }: Props) {
  const { id } = useCluster();
  const ring = useRef(new Ring(kept));
  const tail = useRef<ReturnType<typeof follow>>(null);
  const [, draw] = useState(0);
  const [status, setStatus] = useState<TailStatus>();
  const [error, setError] = useState<ApiError>();
  const [paused, setPaused] = useState(false);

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
        draw((n) => n + 1);
      });
    };
    const { partitions, q, filter, isolation, fields, deserializers } = view;
    tail.current = follow(id, topic, { partitions, q, filter, isolation, fields, ...deserializers, back: 50 }, handle);
    return () => {
      tail.current?.end();
      cancelAnimationFrame(frame);
    };
    // The view is part of this component's key.
  }, []);

  const steer = async (hold: boolean, skip = false) => {
    try {
      await tail.current?.hold(hold, skip);
      setPaused(hold);
    } catch (e) {
      setError(ApiError.of(e));
    }
  };
  const dropped = status && status.dropped !== "0" ? status.dropped : undefined;
  return (
    <div className="stack tight">
      <div className={css.count}>
        <button type="button" className="btn small" onClick={() => void steer(!paused)}>
          <Icon name={paused ? "play" : "pause"} size={14} /> {paused ? "Resume" : "Pause"}
        </button>
        {paused && (
          <button type="button" className="btn small" onClick={() => void steer(false, true)}>
            Skip to latest
          </button>
        )}
        {status && (
          <span>
            {rate(status.rate)} · {count(status.seen)} received · {count(status.sent)} shown
          </span>
        )}
        {dropped && <Status level="warning">{count(dropped)} dropped: display rate limit exceeded</Status>}
        {ring.current.forgotten > 0 && <span>{count(ring.current.forgotten)} older records discarded</span>}
      </div>
      {status?.warning && <Note level="warning">{status.warning}</Note>}
      {error && (
        <Note level="warning">
          {error.message} {error.hint}
        </Note>
      )}
      <MessageTable
        view={view}
        total={ring.current.length}
        row={(i) => ring.current.newest(i)}
        chosen={chosen}
        onOpen={onOpen}
        onClose={onClose}
        empty="Waiting for new records…"
      />
    </div>
  );
}
