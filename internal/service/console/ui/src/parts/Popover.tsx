import { type ReactNode, useId, useRef } from "react";
import { Icon } from "./Icon.tsx";

interface Props {
  /** The button text. */
  label: string;
  /** The accessible name of the popover. */
  name: string;
  onOpen?: () => void;
  children: ReactNode;
}

/** A button that opens a popover. */
export function Popover({ label, name, onOpen, children }: Props) {
  const id = useId();
  const popover = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);

  const open = () => {
    const anchor = button.current!.getBoundingClientRect();
    onOpen?.();
    const box = popover.current!;
    box.showPopover();
    box.style.top = `${anchor.bottom + 4}px`;
    box.style.left = `${Math.max(8, Math.min(anchor.left, innerWidth - box.offsetWidth - 8))}px`;
  };

  return (
    <>
      <button ref={button} type="button" className="btn quiet" aria-haspopup="dialog" aria-controls={id} onClick={open}>
        {label} <Icon name="down" size={14} />
      </button>
      <div ref={popover} id={id} popover="auto" role="dialog" aria-label={name} className="popover stack tight">
        {children}
      </div>
    </>
  );
}
