import { useEffect, useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { MessagePage } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { count, plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { remember } from "../../lib/storage.ts";
import { Show } from "../../parts/Page.tsx";
import { Note } from "../../parts/Status.tsx";
import css from "./Messages.module.css";
import { apiQuery } from "./messageQuery.ts";
import { type ListProps, MessageTable } from "./MessageTable.tsx";
import { StoppedEarly, stoppedEarly } from "./StoppedEarly.tsx";

interface Props extends ListProps {
  /** The number of produce requests so far. The page is reloaded when it changes. */
  turn: number;
  onProduce?: () => void;
}

/** Shows the records of a topic one page at a time. */
export function MessagePages({ turn, onProduce, ...list }: Props) {
  const { topic, view } = list;
  const { id, denied } = useCluster();
  const [cursor, setCursor] = useState("");
  // The cursor identifies the request, because the topic and the view are part of this component's key.
  const loaded = useLoad(`messages/${cursor}`, (signal) =>
    get<MessagePage>(api(id, `/topics/${seg(topic)}/messages`), { ...apiQuery(view), cursor }, signal),
  );

  // The rows stay in place during the reload, so that the list does not flash with each record that is sent.
  const [loadedTurn, setLoadedTurn] = useState(turn);
  if (loadedTurn !== turn) {
    setLoadedTurn(turn);
    if (view.position === "newest") setCursor("");
    loaded.reload();
  }

  // Reading from the beginning completes a step of the tutorial.
  const readFromStart = view.position === "oldest" && (loaded.data?.messages.length ?? 0) > 0;
  useEffect(() => {
    if (readFromStart) remember("read", id, topic, "1");
  }, [readFromStart, id, topic]);

  return (
    <div className="stack tight">
      <Show of={loaded}>
        {(page) => (
          <>
            <div className={css.count}>
              <span>
                {plural(page.messages.length, "record")} in {page.progress.millis} ms, {plural(page.progress.total, "record")} in range
              </span>
              <span className="row">
                <button type="button" className="btn small" disabled={!page.previous} onClick={() => setCursor(page.previous!)}>
                  {view.position === "newest" ? "Newer" : "Previous"}
                </button>
                <button type="button" className="btn small" disabled={!page.next} onClick={() => setCursor(page.next!)}>
                  {view.position === "newest" ? "Older" : "Next"}
                </button>
              </span>
            </div>
            {page.progress.warning && <Note level="warning">{page.progress.warning}</Note>}
            <StoppedEarly progress={page.progress} />
            <MessageTable
              {...list}
              total={page.messages.length}
              row={(i) => page.messages[i]}
              empty={<EmptyTopic page={page} onProduce={denied("topic", "WRITE") ? undefined : onProduce} />}
            />
          </>
        )}
      </Show>
    </div>
  );
}

function EmptyTopic({ page, onProduce }: { page: MessagePage; onProduce?: () => void }) {
  if (stoppedEarly(page.progress)) return <>No records have been read yet.</>;
  if (page.progress.warning) return <>No records in the available partitions.</>;
  const total = page.ranges.reduce((sum, r) => sum + (BigInt(r.end) - BigInt(r.start)), 0n);
  if (total > 0n)
    return <>No records in this range. The selected partitions contain up to {count(total)}; try Oldest first or Newest first.</>;
  return (
    <>
      No records yet.{" "}
      {onProduce && (
        <button type="button" className="btn small" onClick={onProduce}>
          Produce a record
        </button>
      )}
    </>
  );
}
