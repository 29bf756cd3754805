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
export function LagChart({ group: g }: { group: Group }) {
  const { id } = useCluster();
  const [hours, setHours] = useState(1);

  const day = useLoad(
    `lag/${id}/${g.name}/${hours}`,
    async (signal) =>
      hours === 1 ? undefined : get<GroupHistory>(api(id, `/groups/${seg(g.name)}/history`), { minutes: hours * 60 }, signal),
    hours === 1 ? undefined : 60_000,
  );

  const lag = day.data?.lag ?? g.history;
  const series = useMemo(() => [{ name: "Lag", values: withGaps(lag.values) }], [lag]);

  return (
    <Section
      title="Lag over time"
      end={
        <div className="choices" role="group" aria-label="Time range">
          {[1, 24].map((h) => (
            <button key={h} type="button" className="btn small" aria-pressed={h === hours} onClick={() => setHours(h)}>
              {h} h
            </button>
          ))}
        </div>
      }
    >
      <TimeChart
        label={`Lag of ${g.name}`}
        times={lag.times}
        series={series}
        format={compact}
        markers={markers(g.why)}
        empty="No lag data yet."
      />
    </Section>
  );
}
