import { useEffect, useRef, useState } from "react";
import { parseTime, time } from "../lib/format.ts";
import { useSettings } from "../lib/settings.ts";
import { Icon } from "./Icon.tsx";
import css from "./TimeInput.module.css";

interface Props {
  id?: string;
  label?: string;
  /** Epoch milliseconds as a decimal string, or "" for no value. */
  value: string;
  onChange: (value: string) => void;
}

/** A time input that uses the console's time format and has a calendar picker. */
export function TimeInput({ value, onChange, label, ...rest }: Props) {
  const { zone } = useSettings();
  const calendar = useRef<HTMLInputElement>(null);

  const formatted = value
    ? time(value, zone)
        .replace(/\.000|\s*Z$/g, "")
        .trim()
    : "";
  const [text, setText] = useState(formatted);
  const [typedValue, setTypedValue] = useState(value); // the value that text last stood for

  // A value that the user has just typed keeps its text. Any other value, or another time zone, replaces it.
  useEffect(() => {
    if (value !== typedValue) {
      setText(formatted);
      setTypedValue(value);
    }
  }, [value]);
  useEffect(() => setText(formatted), [zone]);

  const edit = (newText: string) => {
    setText(newText);
    const ms = parseTime(newText, zone);
    if (newText && !ms) return; // incomplete text leaves the value as it is
    setTypedValue(ms);
    onChange(ms);
  };
  const invalid = text !== "" && !parseTime(text, zone);

  return (
    <span className={css.time}>
      <input
        {...rest}
        className="input"
        size={22}
        aria-label={label}
        aria-invalid={invalid || undefined}
        placeholder="2026-12-31 23:59"
        autoComplete="off"
        value={text}
        onChange={(e) => edit(e.target.value)}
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
        value={text.trim().replace(" ", "T").slice(0, 19)}
        onChange={(e) => edit(e.target.value.replace("T", " "))}
      />
    </span>
  );
}
