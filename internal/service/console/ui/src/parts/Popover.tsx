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
  const pop = useRef<HTMLDivElement>(null);
  const button = useRef<HTMLButtonElement>(null);

  const open = () => {
    const at = button.current!.getBoundingClientRect();
    onOpen?.();
    pop.current!.showPopover();
    pop.current!.style.top = `${at.bottom + 4}px`;
    pop.current!.style.left = `${Math.max(8, Math.min(at.left, innerWidth - pop.current!.offsetWidth - 8))}px`;
  };

  return (
    <>
      <button ref={button} type="button" className="btn quiet" aria-haspopup="dialog" aria-controls={id} onClick={open}>
        {label} <Icon name="down" size={14} />
      </button>
      <div ref={pop} id={id} popover="auto" role="dialog" aria-label={name} className="popover stack tight">
        {children}
      </div>
    </>
  );
}
