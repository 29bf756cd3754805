import { useEffect, useRef, useState } from "react";
import { address, ApiError, seg } from "../../api/client.ts";
import { readNdjson } from "../../api/sse.ts";
import type { Message, Progress, ScanEvent } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { bytes, count, plural } from "../../lib/format.ts";
import { Note } from "../../parts/Status.tsx";
import css from "./Messages.module.css";
import { apiQuery } from "./messageQuery.ts";
import { type ListProps, MessageTable } from "./MessageTable.tsx";

/** The results of a search so far. */
interface ScanState {
  messages: Message[];
  progress?: Progress;
  next?: string;
  done: boolean;
  error?: ApiError;
}

const initialState: ScanState = { messages: [], done: false };

/** Runs a server-side search and shows matches and progress as they arrive. */
export function MessageScan(list: ListProps) {
  const { topic, view } = list;
  const { id } = useCluster();
  const [found, setFound] = useState(initialState);
  const [continued, setContinued] = useState<{ cursor?: string; earlier: Message[] }>({ earlier: [] });
  const stop = useRef<AbortController>(null);
  const { progress, done } = found;

  // Only the continuation is a dependency, because the cluster, the topic and the view are part of this component's key.
  useEffect(() => {
    const abort = new AbortController();
    stop.current = abort;

    // Events accumulate here, and are copied to React's state at most once per frame.
    const state: ScanState = { messages: [...continued.earlier], done: false };
    let frame = 0;
    const show = () => {
      frame ||= requestAnimationFrame(() => {
        frame = 0;
        setFound({ ...state, messages: state.messages.slice() });
      });
    };

    show(); // replaces the button that continues the search
    const path = address(api(id, `/topics/${seg(topic)}/messages/scan`));
    readNdjson<ScanEvent>(path, { ...apiQuery(view), cursor: continued.cursor }, abort.signal, (event) => {
      if (event.message) state.messages.push(event.message);
      if (event.progress) state.progress = event.progress;
      if (event.end) Object.assign(state, { progress: event.end.progress, next: event.end.next, done: true });
      if (event.error) Object.assign(state, { error: new ApiError(event.error.code, event.error.message, event.error.hint), done: true });
      show();
    })
      .catch((e: unknown) => {
        state.error = abort.signal.aborted ? undefined : ApiError.of(e);
      })
      .finally(() => {
        state.done = true;
        show();
      });

    return () => {
      abort.abort();
      cancelAnimationFrame(frame);
    };
  }, [continued]);

  const fraction = progress && progress.total !== "0" ? Math.min(1, Number(progress.scanned) / Number(progress.total)) : 0;
  return (
    <div className="stack tight">
      <div className={css.count} role="status">
        {!done && (
          <span className={css.bar} aria-hidden="true">
            <span style={{ width: `${fraction * 100}%` }} />
          </span>
        )}
        <span>
          {count(found.messages.length)} found{" "}
          {progress && (
            <>
              {" "}
              · {count(progress.scanned)} of {count(progress.total)} scanned · {bytes(progress.bytes)} ·{" "}
              {(progress.millis / 1000).toFixed(1)} s{" "}
            </>
          )}
        </span>
        {!done && (
          <button type="button" className="btn small" onClick={() => stop.current?.abort()}>
            Cancel
          </button>
        )}
        {done && found.next && (
          <button type="button" className="btn small" onClick={() => setContinued({ cursor: found.next, earlier: found.messages })}>
            Continue search
          </button>
        )}
      </div>
      {found.error && (
        <Note level="bad">
          {found.error.message} {found.error.hint}
        </Note>
      )}
      {progress?.warning && <Note level="warning">{progress.warning}</Note>}
      {progress && progress.errors !== "0" && (
        <Note level="info">
          Failed to evaluate the filter on {plural(progress.errors, "record")}: {progress.problem}
        </Note>
      )}
      <MessageTable {...list} total={found.messages.length} row={(i) => found.messages[i]} empty={emptyText(found)} />
    </div>
  );
}

function emptyText({ done, error, progress }: ScanState): string {
  if (!done) return "Searching…";
  if (error) return "The search failed.";
  if (progress?.warning) return "No matching records in the available partitions.";
  return progress?.complete ? "No matching records." : "No matching records so far. The search is incomplete.";
}
