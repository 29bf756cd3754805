import { useState } from "react";
import { get } from "../../api/client.ts";
import type { BulkResult, BulkTopics, TopicDefaults } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { plural } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { ChangeDialog } from "../../parts/ChangeDialog.tsx";
import { ConfigLine, readConfig } from "./CreateTopic.tsx";

interface Props {
  action: "purge" | "config";
  topics: string[];
  onClose: () => void;
  onDone: () => void;
}

const effects = {
  purge: "All records in these topics will be permanently deleted. The topics will be kept, and their offsets will not be reset.",
  config: "The value will be set on each topic. Without a value, each topic reverts to the default. Other configs are not affected.",
};
const names = { purge: "Purge", config: "Change config of" };

/** Applies one action to several topics. */
export function BulkDialog({ action, topics, onClose, onDone }: Props) {
  const { id } = useCluster();
  const [[name, value], setConfig] = useState<[string, string]>(["", ""]);
  const defaults = useLoad(`defaults/${id}`, (signal) => get<TopicDefaults>(api(id, "/topic-defaults"), {}, signal)).data;

  const parsed = readConfig(defaults?.configs ?? [], name, value);
  const body: BulkTopics = { action, topics };
  if (action === "config") {
    if (parsed.value === undefined) body.unset = [name];
    else body.set = { [name]: parsed.value };
  }

  const confirmation = topics.length === 1 ? topics[0] : String(topics.length);

  return (
    <ChangeDialog<BulkResult>
      title={`${names[action]} ${plural(topics.length, "topic")}`}
      action={names[action].split(" ")[0]!}
      danger={action !== "config"}
      checkRisks={action === "config"}
      confirm={action === "config" ? undefined : confirmation}
      onClose={onClose}
      change={action === "config" && (!name || parsed.error) ? undefined : { method: "POST", path: api(id, "/topics/bulk"), body }}
      onDone={onDone}
      items={{ noun: "topic", done: action === "purge" ? "purged" : "changed" }}
    >
      {() => (
        <>
          <p>{effects[action]}</p>
          <ul>
            {topics.slice(0, 10).map((t) => (
              <li key={t}>{t}</li>
            ))}
            {topics.length > 10 && <li>and {topics.length - 10} more</li>}
          </ul>
          {action === "config" && (
            <ConfigLine
              docs={defaults?.configs ?? []}
              name={name}
              value={value}
              error={parsed.error}
              onChange={(n, v) => setConfig([n, v])}
              onRemove={() => setConfig(["", ""])}
            />
          )}
        </>
      )}
    </ChangeDialog>
  );
}
