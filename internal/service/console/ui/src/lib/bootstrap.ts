import { get } from "../api/client.ts";
import type { Connect } from "../api/types.ts";
import { api, useCluster } from "./cluster.ts";
import { useLoad } from "./load.ts";

/** Returns the connection options for the commands that are written in the browser, with a leading space. */
export function useConnectionFlags(): string {
  const { id } = useCluster();
  const connect = useLoad(`connect/${id}`, (signal) => get<Connect>(api(id, "/connect"), {}, signal)).data;
  return connect ? ` ${connect.flags}` : "";
}
