import { useMemo, useState } from "react";
import { get, seg } from "../../api/client.ts";
import type { Group, GroupHistory } from "../../api/types.ts";
import { api, useCluster } from "../../lib/cluster.ts";
import { compact } from "../../lib/format.ts";
import { useLoad } from "../../lib/load.ts";
import { markers, withGaps } from "../../lib/series.ts";
import { Section } from "../../parts/Page.tsx";
import { TimeChart } from "../../parts/TimeChart.tsx";

/** A group's lag. The last hour arrives with the group; the last 24 hours are loaded on request. */
export function LagChart({ group }: { group: Group }) {
  const { id } = useCluster();
  const [hours, setHours] = useState(1);

  const day = useLoad(
    `lag/${id}/${group.name}/${hours}`,
    async (signal) =>
      hours === 1 ? undefined : get<GroupHistory>(api(id, `/groups/${seg(group.name)}/history`), { minutes: hours * 60 }, signal),
    hours === 1 ? undefined : 60_000,
  );

  const lag = day.data?.lag ?? group.history;
  const series = useMemo(() => [{ name: "Lag", values: withGaps(lag.values) }], [lag]);

  return (
    <Section
      title="Lag over time"
      end={
        <div className="choices" role="group" aria-label="Time range">
          {[1, 24].map((choice) => (
            <button key={choice} type="button" className="btn small" aria-pressed={choice === hours} onClick={() => setHours(choice)}>
              {choice} h
            </button>
          ))}
        </div>
      }
    >
      <TimeChart
        label={`Lag of ${group.name}`}
        times={lag.times}
        series={series}
        format={compact}
        whole
        markers={markers(group.why)}
        empty="No lag data yet."
      />
    </Section>
  );
}
