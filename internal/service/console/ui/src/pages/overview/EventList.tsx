import type { Event } from "../../api/types.ts";
import { recent, time } from "../../lib/format.ts";
import { useSettings } from "../../lib/settings.ts";
import { Status } from "../../parts/Status.tsx";
import css from "./Overview.module.css";

/** Recent events, newest first. An event expands to show its consequences. */
export function EventList({ events }: { events: Event[] }) {
  const { zone } = useSettings();
  if (events.length === 0) return <p className="muted">No events in the last 24 hours.</p>;

  return (
    <ol className={css.events}>
      {events.map((e) => (
        <li key={e.id}>
          <time dateTime={new Date(e.at).toISOString()} title={time(e.at, zone)}>
            {recent(e.at, zone)}
          </time>
          <Status level={e.status === "info" ? "none" : e.status}>
            <span className="sr">{e.status}</span>
          </Status>
          {e.details.length === 0 ? (
            <span>{e.sentence}</span>
          ) : (
            <details>
              <summary>{e.sentence}</summary>
              <ul>
                {e.details.map((d) => (
                  <li key={d.sentence}>{d.sentence}</li>
                ))}
                {e.moreDetails && <li>and {e.moreDetails} more</li>}
              </ul>
            </details>
          )}
        </li>
      ))}
    </ol>
  );
}
