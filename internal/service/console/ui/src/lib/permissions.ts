import { useEffect, useMemo } from "react";
import { get } from "../api/client.ts";
import type { Permissions } from "../api/types.ts";
import { api, type Denied } from "./cluster.ts";
import { useLoad } from "./load.ts";

export const readOnlyReason = "The console is read-only.";

/** Loads the user's permissions for a page, and reloads them when the window regains focus. */
export function useDenied(cluster: string, page: string, name: string, readOnly: boolean): Denied {
  const topic = page === "topics" ? name : "";
  const group = page === "groups" ? name : "";
  const { data, reload } = useLoad(JSON.stringify([cluster, page, topic, group]), async (signal) =>
    cluster ? get<Permissions>(api(cluster, "/permissions"), { topic, group }, signal) : undefined,
  );

  useEffect(() => {
    addEventListener("focus", reload);
    return () => removeEventListener("focus", reload);
  }, [reload]);

  return useMemo(() => {
    const lists = { cluster: data?.deniedOnCluster, topic: data?.deniedOnTopic, group: data?.deniedOnGroup };
    const names = { cluster: "the cluster", topic: `topic ${topic}`, group: `group ${group}` };
    return (resource, operation) => {
      if (readOnly) return readOnlyReason;
      return lists[resource]?.includes(operation) ? `You need ${operation} on ${names[resource]}.` : undefined;
    };
  }, [data, topic, group, readOnly]);
}

/** Returns the props that disable a button and show the reason as its tooltip. */
export const disabledBy = (reason: string | undefined) => ({ disabled: reason !== undefined, title: reason });
