import { count } from "../lib/format.ts";

/** Turns the pages of a list that has more than one. onChange gets the new offset as a URL parameter. */
export function Pager(props: { offset: number; size: number; total: number; onChange: (offset: string | null) => void }) {
  const { offset, size, total } = props;
  if (offset === 0 && total <= size) return null;

  const turn = (by: number) => {
    props.onChange(offset + by > 0 ? String(offset + by) : null);
    scrollTo(0, 0);
  };

  return (
    <nav className="row" aria-label="Pages">
      <button type="button" className="btn small" disabled={offset <= 0} onClick={() => turn(-size)}>
        Previous
      </button>
      <button type="button" className="btn small" disabled={offset + size >= total} onClick={() => turn(size)}>
        Next
      </button>
      <span className="muted">
        {count(Math.min(offset + 1, total))}–{count(Math.min(offset + size, total))} of {count(total)}
      </span>
    </nav>
  );
}
