import type { Progress } from "../../api/types.ts";
import { Note } from "../../parts/Status.tsx";

/** Returns whether a page of records has ended at the limit of time or bytes, so that its lack of records means nothing. */
export const stoppedEarly = (progress: Progress) => progress.stopped === "time" || progress.stopped === "bytes";

/** Says that a page has fewer records than it would have had with more time. */
export function StoppedEarly({ progress }: { progress: Progress }) {
  if (!stoppedEarly(progress)) return null;
  return (
    <Note level="warning">
      The read reached its limit before this page was full. A quota or a slow store can cause that. The next page continues it.
    </Note>
  );
}
