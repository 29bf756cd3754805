import { useEffect, useState } from "react";
import { address, seg } from "../../api/client.ts";
import type { Message, Produced } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { messageId } from "../../lib/message.ts";
import { useQuery } from "../../lib/url.ts";
import { CopyDialog } from "./CopyDialog.tsx";
import { readDeserializers, storeDeserializers } from "./deserializers.ts";
import { LiveTail } from "./LiveTail.tsx";
import { MessageControls } from "./MessageControls.tsx";
import { MessagePages } from "./MessagePages.tsx";
import { MessagePanel } from "./MessagePanel.tsx";
import { rememberedFields } from "./fieldNames.ts";
import css from "./Messages.module.css";
import { apiQuery, readView } from "./messageQuery.ts";
import { MessageScan } from "./MessageScan.tsx";
import { RecordsCommand } from "./RecordsCommand.tsx";

interface Props {
  topic: string;
  partitions: number;
  /** The result of the last produce request. The list is reloaded when it changes. */
  written?: Produced;
  onWritten: (result: Produced) => void;
}

/** The Records tab of a topic: paged list, search or live tail. */
export function MessagesTab({ topic, partitions, written, onWritten }: Props) {
  const { id } = useCluster();
  const [query, setQuery] = useQuery();
  const [generation, setGeneration] = useState(0); // incremented by Refresh
  const [copying, setCopying] = useState(false);

  const view = readView(query, rememberedFields(topic), readDeserializers(id, topic, query));
  useEffect(() => {
    if (query.get("valueMessage")) storeDeserializers(id, topic, view.deserializers); // Produce needs a link's type on the other tabs too
  });

  const selected = query.get("message") ?? "";
  // Opening a record pushes a history entry; moving between records replaces it.
  const open = (m: Message) => setQuery({ message: messageId(m) }, selected !== "", selected ? history.state : { opened: true });
  const close = () => {
    const pushedByOpen = (history.state as { opened?: boolean } | null)?.opened;
    if (pushedByOpen) history.back();
    else setQuery({ message: null }, true);
  };

  // The list starts again whenever its key changes. A produce request changes it too, except for a live tail, which receives the records.
  const [seen, setSeen] = useState({ written, turn: 0 });
  if (seen.written !== written) setSeen({ written, turn: seen.turn + 1 });
  const listKey = JSON.stringify([id, topic, view, generation, view.position === "live" ? 0 : seen.turn]);

  const exportUrl = (format: "ndjson" | "csv", raw = false) =>
    address(api(id, `/topics/${seg(topic)}/messages/export`), { ...apiQuery(view), limit: 0, format, raw }); // a limit of 0 exports all
  const listProps = { topic, view, selected, onOpen: open, onClose: close };
  const list = () => {
    if (view.position === "live") return <LiveTail key={listKey} {...listProps} />;
    if (view.q || view.filter) return <MessageScan key={listKey} {...listProps} />;
    return <MessagePages key={listKey} {...listProps} onProduce={() => setQuery({ produce: "1" })} />;
  };

  return (
    <div className="stack">
      <MessageControls
        view={view}
        topic={topic}
        partitions={partitions}
        set={setQuery}
        onRefresh={() => setGeneration(generation + 1)}
        more={
          <div className="stack tight">
            <a className="btn small" href={exportUrl("ndjson")} download>
              Export NDJSON
            </a>
            <a className="btn small" href={exportUrl("csv")} download>
              Export CSV
            </a>
            <a className="btn small" href={exportUrl("ndjson", true)} download title="NDJSON with the original bytes, without decoding">
              Export raw bytes
            </a>
            <button type="button" className="btn small" onClick={() => setCopying(true)}>
              Copy to another topic…
            </button>
          </div>
        }
      />
      <div className={`${css.split} ${selected ? css.withPanel : ""}`}>
        {list()}
        {selected && (
          <MessagePanel
            key={selected}
            topic={topic}
            partitions={partitions}
            deserializers={view.deserializers}
            selected={selected}
            onClose={close}
            onWritten={onWritten}
          />
        )}
      </div>
      <RecordsCommand topic={topic} query={{ ...apiQuery(view), follow: view.position === "live" }} />
      {copying && <CopyDialog topic={topic} view={view} onClose={() => setCopying(false)} />}
    </div>
  );
}
