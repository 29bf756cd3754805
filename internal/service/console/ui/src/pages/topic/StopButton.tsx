interface Props {
  work: { running: boolean; stopping: boolean; stop: () => void };
  onClose: () => void;
}

/** Closes a dialog, or stops its work. The dialog changes its size when that starts, so the second click of a double click can land here. */
export function StopButton({ work, onClose }: Props) {
  const action = work.running ? work.stop : onClose;
  const label = work.running ? "Stop" : "Cancel";
  return (
    <button type="button" className="btn" disabled={work.stopping} onClick={(e) => e.detail < 2 && action()}>
      {work.stopping ? "Stopping…" : label}
    </button>
  );
}
