import { type ComponentProps, type KeyboardEvent, useEffect } from "react";
import { dismissConfirmations } from "../../lib/toast.ts";
import { Icon } from "../../parts/Icon.tsx";
import css from "./Messages.module.css";
import { ProduceForm } from "./ProduceForm.tsx";

const panelId = "produce";

/** Moves the focus to the value of the produce form, if that is open. */
export function focusProduceForm(): void {
  document.querySelector<HTMLElement>(`#${panelId} [data-first]`)?.focus();
}

/** The produce form next to the list of records. It stays open until the user closes it. */
export function ProducePanel({ hidden, onClose, ...form }: ComponentProps<typeof ProduceForm> & { hidden: boolean; onClose: () => void }) {
  // The shell moves the focus to a new page in an effect of its own, which runs after this one.
  useEffect(() => queueMicrotask(focusProduceForm), []);
  useEffect(dismissConfirmations, []); // "Topic was created" would cover the Send button

  const close = () => {
    onClose();
    document.querySelector<HTMLElement>(`[aria-controls=${panelId}]`)?.focus();
  };
  const onKeyDown = (e: KeyboardEvent) => {
    const closesMenu = e.target instanceof HTMLOptionElement || document.querySelector(":popover-open") !== null;
    if (e.key === "Escape" && !closesMenu) close();
  };

  return (
    <aside id={panelId} className={`${css.panel} ${css.produce}`} aria-label="Produce" hidden={hidden} onKeyDown={onKeyDown}>
      <div className={css.panelHead}>
        <h2>Produce</h2>
        <button type="button" className="btn quiet small" aria-label="Close the form" onClick={close}>
          <Icon name="close" />
        </button>
      </div>
      <ProduceForm {...form} />
    </aside>
  );
}
