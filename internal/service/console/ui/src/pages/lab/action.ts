import { useState } from "react";
import { ApiError, post } from "../../api/client.ts";
import type { Done, LabVerb } from "../../api/types.ts";
import { announce, toast } from "../../lib/toast.ts";

/** Returns a function that controls a broker or a part of the demo, and reports the result in a toast. */
export function useLabAction(path: string, onDone?: (command: string) => void) {
  const [busy, setBusy] = useState(false);

  const act = async (action: LabVerb) => {
    setBusy(true);
    try {
      const done = await post<Done>(path, { action });
      announce(done);
      onDone?.(done.command);
    } catch (e) {
      const problem = ApiError.of(e);
      toast("bad", `${problem.message} ${problem.hint}`);
    }
    setBusy(false);
  };

  return { busy, act };
}
