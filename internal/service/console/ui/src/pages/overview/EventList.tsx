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
      {events.map((event) => (
        <li key={event.id}>
          <time dateTime={new Date(event.at).toISOString()} title={time(event.at, zone)}>
            {recent(event.at, zone)}
          </time>
          <Status level={event.status === "info" ? "none" : event.status}>
            <span className="sr">{event.status}</span>
          </Status>
          {event.details.length === 0 ? (
            <span>{event.sentence}</span>
          ) : (
            <details>
              <summary>{event.sentence}</summary>
              <ul>
                {event.details.map((d) => (
                  <li key={d.sentence}>{d.sentence}</li>
                ))}
                {event.moreDetails && <li>and {event.moreDetails} more</li>}
              </ul>
            </details>
          )}
        </li>
      ))}
    </ol>
  );
}
