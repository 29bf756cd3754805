import { dismiss, useToasts } from "../lib/toast.ts";
import { Command } from "../parts/Command.tsx";
import { Icon } from "../parts/Icon.tsx";
import { Status } from "../parts/Status.tsx";
import css from "./Toasts.module.css";

const levelLabels = { good: "Done", info: "Note", warning: "Warning", bad: "Failed", unknown: "", none: "" };

/** Shows notifications in a live region, so that screen readers announce them. */
export function Toasts() {
  const toasts = useToasts();
  return (
    <div className={css.toasts} role="status" aria-live="polite">
      {toasts.map((t) => (
        <div key={t.id} className={css.toast}>
          <div className={css.line}>
            <div className={css.text}>
              <Status level={t.level}>{levelLabels[t.level]}</Status> {t.text}
            </div>
            {t.onStop ? (
              <button type="button" className="btn small" onClick={t.onStop}>
                Stop
              </button>
            ) : (
              <button type="button" className="btn quiet small" aria-label="Dismiss" onClick={() => dismiss(t.id)}>
                <Icon name="close" size={14} />
              </button>
            )}
          </div>
          {t.command && <Command text={t.command} />}
        </div>
      ))}
    </div>
  );
}
