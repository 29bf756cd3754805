import { useEffect, useState } from "react";
import { address, ApiError, seg } from "../../api/client.ts";
import { readNdjson } from "../../api/sse.ts";
import type { MessageQuery, Progress, ScanEvent } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";

/** A count that is under way or has ended. It is exact only if progress is complete. */
export interface RecordCount {
  progress?: Progress;
  /** Once the count has ended, the cursor that selects the offsets that it was to read. */
  range?: string;
  error?: ApiError;
}

/** Counts the records that match a query, by reading them. Without a query, it counts nothing. */
export function useRecordCount(topic: string, query: MessageQuery | undefined): RecordCount {
  const path = api(useCluster().id, `/topics/${seg(topic)}/messages/count`);
  const key = query ? JSON.stringify(query) : "";
  const [latest, setLatest] = useState<RecordCount & { key?: string }>({});

  useEffect(() => {
    if (!key) return;

    const stop = new AbortController();
    const show = ({ progress, end, error }: ScanEvent) => {
      if (error) setLatest({ key, error: new ApiError(error.code, error.message, error.hint) });
      else setLatest({ key, progress: end?.progress ?? progress, range: end?.range });
    };
    readNdjson(address(path), JSON.parse(key), stop.signal, show).catch(
      (e: unknown) => !stop.signal.aborted && setLatest({ key, error: ApiError.of(e) }),
    );
    return () => stop.abort();
  }, [path, key]);

  return latest.key === key ? latest : {};
}
