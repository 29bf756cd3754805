import type { Trend as Kind } from "../api/types.ts";
import { Icon } from "./Icon.tsx";
import { Status } from "./Status.tsx";

/** Shows the trend of a group's lag as a label and an arrow. */
export function Trend({ trend }: { trend: Kind }) {
  switch (trend) {
    case "growing":
      return (
        <strong className="nowrap">
          growing <Icon name="up" size={12} />
        </strong>
      );
    case "falling":
      return (
        <Status level="good">
          falling <Icon name="down" size={12} />
        </Status>
      );
    case "steady":
      return <span className="muted">steady</span>;
    default:
      return <span className="muted">–</span>;
  }
}

/** Shows the health finding of a group, if it has one. */
export function GroupFinding({ finding }: { finding?: string }) {
  return finding ? <Status level="warning">{finding}</Status> : null;
}
