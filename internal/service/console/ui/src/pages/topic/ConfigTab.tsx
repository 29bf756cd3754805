import { get, seg } from "../../api/client.ts";
import type { ConfigList } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { useLoad } from "../../lib/load.ts";
import { ConfigTable } from "../../parts/ConfigTable.tsx";
import { Cleanup } from "./Cleanup.tsx";

/** Shows the configs of a topic. */
export function ConfigTab({ topic, isProtected }: { topic: string; isProtected: boolean }) {
  const { id } = useCluster();
  const path = api(id, `/topics/${seg(topic)}/configs`);
  // The menu of the page changes the protection, which is a config.
  const loaded = useLoad(`${path}/${isProtected}`, (signal) => get<ConfigList>(path, {}, signal), 5000);
  return (
    <div className="stack">
      {loaded.data && <Cleanup topic={topic} version={loaded.data.configs.map((c) => c.value).join()} />}
      <ConfigTable loaded={loaded} path={path} own={["topic"]} />
    </div>
  );
}
