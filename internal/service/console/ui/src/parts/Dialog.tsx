import { type ReactNode, useEffect, useId, useRef } from "react";
import css from "./Dialog.module.css";
import { Icon } from "./Icon.tsx";

interface Props {
  title: string;
  onClose: () => void;
  children: ReactNode;
  wide?: boolean;
  /** Set if what the user types is not worth keeping, as in a search. */
  transient?: boolean;
  /** Set while the dialog shows work that only its own button may end. */
  locked?: boolean;
}

/**
 * A modal based on the native dialog element, which traps focus and closes on Escape. A click beside it closes it too, unless that would
 * discard input.
 */
export function Dialog({ title, onClose, children, wide = false, transient = false, locked = false }: Props) {
  const ref = useRef<HTMLDialogElement>(null);
  const edited = useRef(false);
  const titleId = useId();

  useEffect(() => {
    const dialog = ref.current;
    const previousFocus = document.activeElement;
    if (dialog && !dialog.open) dialog.showModal();

    // By default the browser would focus the close button.
    const first = dialog?.querySelector<HTMLElement>("[data-first]") ?? dialog?.querySelector<HTMLElement>("input, select, textarea");
    first?.focus();

    return () => {
      dialog?.close();
      if (previousFocus instanceof HTMLElement) previousFocus.focus();
    };
  }, []);

  return (
    <dialog
      ref={ref}
      className={`${css.dialog} ${wide ? css.wide : ""}`}
      aria-labelledby={titleId}
      onCancel={(e) => {
        e.preventDefault(); // the parent closes the dialog by unmounting it
        if (!locked) onClose();
      }}
      // A browser lets a page ignore Escape only once.
      onClose={() => locked && ref.current?.showModal()}
      onInput={() => {
        edited.current = !transient;
      }}
      onMouseDown={(e) => {
        // A press on the backdrop has the dialog element itself as its target.
        const beside = e.target === ref.current && e.detail < 2; // a double click may have opened or resized the dialog
        if (beside && !edited.current && !locked) onClose();
      }}
    >
      <div className={css.head}>
        <h2 id={titleId}>{title}</h2>
        <button type="button" className="btn quiet small" aria-label="Close" disabled={locked} onClick={onClose}>
          <Icon name="close" />
        </button>
      </div>
      <div className={css.body}>{children}</div>
    </dialog>
  );
}

/** The row of buttons at the bottom of a dialog. */
export function DialogButtons({ children }: { children: ReactNode }) {
  return <div className={css.foot}>{children}</div>;
}
