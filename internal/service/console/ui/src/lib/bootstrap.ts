import { get } from "../api/client.ts";
import type { Connect } from "../api/types.ts";
import { api, useCluster } from "./cluster.ts";
import { useLoad } from "./load.ts";

/** Loads the addresses and examples for connecting a client. */
export function useConnect() {
  const { id } = useCluster();
  return useLoad(`connect/${id}`, (signal) => get<Connect>(api(id, "/connect"), {}, signal));
}

/** Returns the connection options for the commands that are written in the browser, with a leading space. */
export function useConnectionFlags(): string {
  const connect = useConnect().data;
  return connect ? ` ${connect.flags}` : "";
}

/**
 * Returns the text that goes before and after a brolga command, or undefined while it loads. If the console runs in Docker, so does
 * the command, because the user may not have installed brolga.
 */
export function useCommandParts(): { exec: string; flags: string } | undefined {
  const { data, error } = useConnect();
  if (data?.docker) return { exec: `docker exec -ti ${data.docker.container} `, flags: ` ${data.docker.flags}` };
  if (data) return { exec: "", flags: ` ${data.flags}` };
  return error && { exec: "", flags: "" };
}
