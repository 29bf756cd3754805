import { useState } from "react";
import { ApiError, post } from "../../api/client.ts";
import type { Done } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { toast } from "../../lib/toast.ts";

/** A button that posts a test message to the cluster's webhook. It is absent if there is none, or the console is read-only. */
export function TestNotification() {
  const { id, webhook, readOnly } = useCluster();
  const [busy, setBusy] = useState(false);
  if (!webhook || readOnly) return null;

  const send = async () => {
    setBusy(true);
    await post<Done>(api(id, "/test-notification")).then(
      (done) => toast("good", done.message),
      (e: unknown) => toast("bad", ApiError.of(e).message),
    );
    setBusy(false);
  };

  return (
    <button type="button" className="btn" title={`Findings are posted to ${webhook}`} disabled={busy} onClick={() => void send()}>
      Send test notification
    </button>
  );
}
