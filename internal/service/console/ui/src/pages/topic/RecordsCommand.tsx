import { get, seg } from "../../api/client.ts";
import type { CommandQuery, Done } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { Command } from "../../parts/Command.tsx";

/** Offers the command that prints the records of a query. */
export function RecordsCommand({ topic, query }: { topic: string; query: CommandQuery }) {
  const { id } = useCluster();
  const path = api(id, `/topics/${seg(topic)}/messages/command`);
  const done = useLoad(path + JSON.stringify(query), (signal) => get<Done>(path, { ...query }, signal)).data;
  return <Command text={done?.command ?? ""} />;
}
