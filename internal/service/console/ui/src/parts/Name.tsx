import { Fragment } from "react";

/** Shows a name that wraps after its dots and underscores instead of in the middle of a word. */
export function Name({ of }: { of: string }) {
  return of.split(/(?<=[._])/).map((part, i) => (
    <Fragment key={i}>
      {i > 0 && <wbr />}
      {part}
    </Fragment>
  ));
}
