import { useState } from "react";
import { address, get, seg } from "../../api/client.ts";
import type { Header, Message, Produced, Redrive } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { time } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { messageId, oneLine } from "../../lib/message.ts";
import { useSettings } from "../../lib/settings.ts";
import { disabledBy } from "../../lib/permissions.ts";
import { CopyButton } from "../../parts/Command.tsx";
import { Dialog } from "../../parts/Dialog.tsx";
import { Icon } from "../../parts/Icon.tsx";
import { Show } from "../../parts/Page.tsx";
import { Facts } from "../../parts/Plain.tsx";
import { Term } from "../../parts/Term.tsx";
import type { Deserializers } from "./deserializers.ts";
import css from "./Messages.module.css";
import { OutcomeBadge } from "./MessageTable.tsx";
import { PayloadView } from "./PayloadView.tsx";
import { ProduceForm } from "./ProduceForm.tsx";
import { RecordsCommand } from "./RecordsCommand.tsx";
import { RedriveDialog } from "./RedriveDialog.tsx";
import { ResendDialog } from "./ResendDialog.tsx";
import { Download } from "../../parts/Download.tsx";

/** The size limits for the initial request and for "Show more". */
const initialBytes = 1 << 18;
const fullBytes = 1 << 23;

interface Props {
  topic: string;
  partitions: number;
  deserializers: Deserializers;
  /** The record's messageId. */
  selected: string;
  onClose: () => void;
  onSent: (result: Produced | undefined) => void;
}

/** Shows the details of a record next to the list. */
export function MessagePanel({ topic, partitions, deserializers, selected, onClose, onSent }: Props) {
  const { id, denied, readOnly } = useCluster();
  const [maxBytes, setMaxBytes] = useState(initialBytes);
  const [dialog, setDialog] = useState<"resend" | "edit">();
  const [redrive, setRedrive] = useState<Redrive>();

  const dash = selected.lastIndexOf("-");
  const partition = selected.slice(0, dash);
  const offset = selected.slice(dash + 1);
  const path = api(id, `/topics/${seg(topic)}/messages/${seg(partition)}/${seg(offset)}`);
  const loaded = useLoad(JSON.stringify([path, maxBytes, deserializers]), (signal) =>
    get<Message>(path, { maxBytes, ...deserializers }, signal),
  );
  const showMore = maxBytes < fullBytes ? () => setMaxBytes(fullBytes) : undefined;
  const onEditSent = (result: Produced | undefined) => {
    onSent(result);
    if (result?.failed === 0) setDialog(undefined);
  };

  return (
    <aside className={css.panel} aria-label="Record">
      <div className={css.panelHead}>
        <h2>
          Partition {partition}, offset {offset}
        </h2>
        <button type="button" className="btn quiet small" aria-label="Close record" onClick={onClose}>
          <Icon name="close" />
        </button>
      </div>
      <Show of={loaded}>
        {(message) => (
          <>
            <div className="row">
              {message.deadLetter && (
                <button
                  type="button"
                  className="btn small primary"
                  disabled={readOnly}
                  onClick={() => setRedrive({ records: [{ partition: message.partition, offset: message.offset }] })}
                >
                  Redrive…
                </button>
              )}
              <button type="button" className="btn small" {...disabledBy(denied("topic", "WRITE"))} onClick={() => setDialog("resend")}>
                Resend…
              </button>
              <button type="button" className="btn small" {...disabledBy(denied("topic", "WRITE"))} onClick={() => setDialog("edit")}>
                Edit and send…
              </button>
              <CopyButton text={location.href} label="Copy link to this record" />
            </div>
            <PayloadView name="Key" payload={message.key} download={address(`${path}/key`)} onMore={showMore} />
            <PayloadView name="Value" payload={message.value} download={address(`${path}/value`)} onMore={showMore} />
            <Headers headers={message.headers} path={path} />
            <MessageFacts message={message} />
            <RecordsCommand
              topic={topic}
              query={{ position: "offset", partitions: [message.partition], offset: message.offset, limit: 1, ...deserializers }}
            />
            {redrive && <RedriveDialog topic={topic} request={redrive} onClose={() => setRedrive(undefined)} />}
            {dialog === "resend" && <ResendDialog topic={topic} message={message} onClose={() => setDialog(undefined)} />}
            {dialog === "edit" && (
              <Dialog title={`Edit and send to ${topic}`} wide onClose={() => setDialog(undefined)}>
                <ProduceForm topic={topic} partitions={partitions} template={message} onSent={onEditSent} />
              </Dialog>
            )}
          </>
        )}
      </Show>
    </aside>
  );
}

function Headers({ headers, path }: { headers: Header[]; path: string }) {
  return (
    <section className="stack tight">
      <h3>
        <Term name="header">Headers</Term>
      </h3>
      {headers.length === 0 ? (
        <p className="muted">none</p>
      ) : (
        <table className={css.headers}>
          <thead className="sr">
            <tr>
              <th>Name</th>
              <th>Value</th>
            </tr>
          </thead>
          <tbody>
            {headers.map((header, i) => (
              <tr key={i}>
                <td className="muted">{header.name}&nbsp;</td>
                <td>
                  {oneLine(header.value)} {header.value.truncated && <Download href={address(`${path}/header-${i}`)}>download</Download>}
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
    </section>
  );
}

function MessageFacts({ message }: { message: Message }) {
  const { zone } = useSettings();
  const outcomeText = message.outcome === "committed" ? "committed" : ""; // "aborted" and "open" have a badge

  return (
    <Facts
      facts={[
        [
          message.logAppendTime ? "Log append time" : "Create time",
          <span key={messageId(message)}>{time(message.timestamp, zone)}</span>,
          "time",
        ],
        ["Compression", message.compression],
        ["Leader epoch", message.leaderEpoch],
        ["Producer", message.producerId === "-1" ? "not idempotent" : `${message.producerId}, epoch ${message.producerEpoch}`],
        [
          "Transaction",
          message.transactional ? (
            <>
              <OutcomeBadge message={message} />
              {message.outcome ? outcomeText : "yes"}
            </>
          ) : (
            "no"
          ),
        ],
      ]}
    />
  );
}
