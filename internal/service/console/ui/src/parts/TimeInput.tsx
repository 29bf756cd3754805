import { useRef } from "react";
import { Icon } from "./Icon.tsx";
import type { Input } from "./TextField.tsx";
import css from "./TimeInput.module.css";

/** The text box of a time, with a calendar picker. */
export function TimeInput({ input: { text, setText, error }, label, ...rest }: { input: Input<unknown>; label?: string }) {
  const calendar = useRef<HTMLInputElement>(null);
  return (
    <span className={css.time}>
      <input
        {...rest}
        className="input"
        size={22}
        aria-label={label}
        aria-invalid={Boolean(error) || undefined}
        placeholder="2026-12-31 23:59"
        autoComplete="off"
        value={text}
        onChange={(e) => setText(e.target.value)}
      />
      <button
        type="button"
        className="btn quiet small"
        aria-label={`Select ${label ?? "time"} from a calendar`}
        onClick={() => calendar.current!.showPicker()}
      >
        <Icon name="clock" size={14} />
      </button>
      <input
        ref={calendar}
        className={css.calendar}
        type="datetime-local"
        step="1"
        tabIndex={-1}
        aria-hidden="true"
        value={/^\d{4}-\d\d-\d\d[ T]\d\d:\d\d(:\d\d)?/.exec(text)?.[0] ?? ""}
        onChange={(e) => setText(e.target.value.replace("T", " "))}
      />
    </span>
  );
}
