import { cloneElement, type ReactElement, type ReactNode, useId } from "react";
import css from "./Field.module.css";
import { Icon } from "./Icon.tsx";

interface FieldProps {
  label: string;
  hint?: string;
  error?: string;
  /** Content shown to the right of the label. */
  aside?: ReactNode;
  children: ReactElement<{ id?: string; "aria-describedby"?: string; "aria-invalid"?: boolean }>;
}

/** An input with a label, a hint and a validation error. */
export function Field({ label, hint, error, aside, children }: FieldProps) {
  const id = useId();
  const description = error || hint;
  const descriptionId = description ? `${id}-about` : undefined;
  return (
    <div className={css.field}>
      {aside ? (
        <div className={css.head}>
          <label className={css.label} htmlFor={id}>
            {label}
          </label>
          {aside}
        </div>
      ) : (
        <label className={css.label} htmlFor={id}>
          {label}
        </label>
      )}
      {cloneElement(children, { id, "aria-describedby": descriptionId, "aria-invalid": error ? true : undefined })}
      {description ? (
        <span id={descriptionId} className={error ? css.error : css.hint}>
          {description}
        </span>
      ) : null}
    </div>
  );
}

interface CheckProps {
  label: string;
  checked: boolean;
  onChange: (checked: boolean) => void;
  disabled?: boolean;
}

/** A checkbox with a label. */
export function Check({ label, checked, onChange, disabled }: CheckProps) {
  return (
    <label className={css.check}>
      <input type="checkbox" checked={checked} disabled={disabled} onChange={(e) => onChange(e.target.checked)} />
      {label}
    </label>
  );
}

/** A search box, which the / key focuses. It keeps its own text, so value only sets the initial one. */
export function Search({ label, hint, value, onChange }: { label: string; hint?: string; value: string; onChange: (q: string) => void }) {
  const input = { "aria-label": label, placeholder: hint ?? label, defaultValue: value };
  return (
    <span className={css.search}>
      <Icon name="search" size={14} />
      <input type="search" className="input" {...input} onChange={(e) => onChange(e.target.value)} />
    </span>
  );
}
