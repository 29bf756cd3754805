import { useEffect, useState } from "react";
import { address, seg } from "../../api/client.ts";
import type { Message, Produced } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { messageId } from "../../lib/message.ts";
import { recall } from "../../lib/storage.ts";
import { useQuery } from "../../lib/url.ts";
import { Download } from "../../parts/Download.tsx";
import { Check } from "../../parts/Field.tsx";
import { Note } from "../../parts/Status.tsx";
import { CopyDialog } from "./CopyDialog.tsx";
import { readDeserializers, storeDeserializers } from "./deserializers.ts";
import { LiveTail } from "./LiveTail.tsx";
import { MessageControls } from "./MessageControls.tsx";
import { MessagePages } from "./MessagePages.tsx";
import { MessagePanel } from "./MessagePanel.tsx";
import { splitFields } from "./fieldNames.ts";
import css from "./Messages.module.css";
import { apiQuery, readView, type View } from "./messageQuery.ts";
import { MessageScan } from "./MessageScan.tsx";
import { ProducePanel } from "./ProducePanel.tsx";
import { ProduceResult } from "./ProduceResult.tsx";
import { RecordsCommand } from "./RecordsCommand.tsx";
import { useStartInputs } from "./startInputs.ts";

/** The Records tab of a topic: paged list, search or live tail, next to an open record or the produce form. */
export function MessagesTab({ topic, partitions }: { topic: string; partitions: number }) {
  const { id } = useCluster();
  const [query, setQuery] = useQuery();
  const [generation, setGeneration] = useState(0); // incremented by Refresh
  const [copying, setCopying] = useState(false);

  const view = readView(query, splitFields(recall("fields", id, topic)), readDeserializers(id, topic, query));
  useEffect(() => {
    if (query.get("valueMessage")) storeDeserializers(id, topic, view.deserializers); // Produce needs a link's type on the other tabs too
  });

  const inputs = useStartInputs(view, setQuery);
  const [unapplied, setUnapplied] = useState(false);
  const blocked = inputs.error ?? (unapplied ? "Complete or clear the search first." : undefined);

  // Once they are loaded into a topic, aborted records are ordinary ones. So the list's setting does not apply.
  const [uncommitted, setUncommitted] = useState(false);
  const exported: View = { ...view, isolation: uncommitted ? "read_uncommitted" : "read_committed" };

  const selected = query.get("message") ?? "";
  // Opening a record pushes a history entry; moving between records replaces it.
  const open = (m: Message) => setQuery({ message: messageId(m) }, selected !== "", selected ? history.state : { opened: true });
  const close = () => {
    const pushedByOpen = (history.state as { opened?: boolean } | null)?.opened;
    if (pushedByOpen) history.back();
    else setQuery({ message: null }, true);
  };

  const producing = Boolean(query.get("produce"));
  const [sent, setSent] = useState<{ result?: Produced; turn: number }>({ turn: 0 });
  const [listed, setListed] = useState(0); // how many of the records that were last sent are in the list
  const onSent = (result: Produced | undefined) => setSent(({ turn }) => ({ result, turn: turn + 1 }));

  // The list starts again whenever its key changes.
  const listKey = JSON.stringify([id, topic, view, generation]);

  const exportUrl = (format: "ndjson" | "csv") =>
    address(api(id, `/topics/${seg(topic)}/messages/export`), { ...apiQuery(exported), limit: 0, format }); // a limit of 0 exports all
  const narrow = selected !== "" || producing;
  const listProps = { topic, view, selected, narrow, onOpen: open, onClose: close, written: sent.result, onListed: setListed };
  const list = () => {
    if (inputs.error) return <Note level="bad">{inputs.error}</Note>;
    if (view.position === "live") return <LiveTail key={listKey} {...listProps} />;
    if (view.q || view.filter) return <MessageScan key={listKey + sent.turn} {...listProps} />;
    return (
      <MessagePages key={listKey} {...listProps} turn={sent.turn} onProduce={producing ? undefined : () => setQuery({ produce: "1" })} />
    );
  };

  return (
    <div className="stack">
      <MessageControls
        view={view}
        inputs={inputs}
        topic={topic}
        partitions={partitions}
        set={setQuery}
        onRefresh={() => setGeneration(generation + 1)}
        onUnapplied={setUnapplied}
        blocked={blocked}
        more={
          <div className="stack tight">
            <Check label="Include aborted and open transactions" checked={uncommitted} onChange={setUncommitted} />
            <Download className="btn small" href={exportUrl("ndjson")} title="With the original bytes, for brolga produce">
              Export NDJSON
            </Download>
            <Download className="btn small" href={exportUrl("csv")}>
              Export CSV
            </Download>
            <button type="button" className="btn small" onClick={() => setCopying(true)}>
              Copy to another topic…
            </button>
          </div>
        }
      />
      <div className={`${css.split} ${selected ? css.withPanel : ""}`}>
        <div className={css.records}>
          <div role="status">
            {sent.result && <ProduceResult key={sent.turn} topic={topic} view={view} result={sent.result} listed={listed} />}
          </div>
          <div className="stack">
            {list()}
            {!blocked && <RecordsCommand topic={topic} query={{ ...apiQuery(view), follow: view.position === "live" }} />}
          </div>
        </div>
        {producing && (
          <ProducePanel
            topic={topic}
            partitions={partitions}
            hidden={selected !== ""}
            onSent={onSent}
            onClose={() => setQuery({ produce: null })}
          />
        )}
        {selected && (
          <MessagePanel
            key={selected}
            topic={topic}
            partitions={partitions}
            deserializers={view.deserializers}
            selected={selected}
            onClose={close}
            onSent={onSent}
          />
        )}
      </div>
      {copying && <CopyDialog topic={topic} view={exported} onClose={() => setCopying(false)} />}
    </div>
  );
}
