/** A line of a diff. before and after are 1-based line numbers; an added line has no before, and a removed one no after. */
export interface DiffLine {
  text: string;
  before?: number;
  after?: number;
}

/** The maximum size of the table for the longest common subsequence. Larger changes are shown as one replaced block. */
const maxCells = 4_000_000;

/** Compares two texts line by line. A trailing comma does not count as a difference, because JSON adds one before a new line. */
export function diffLines(before: string, after: string): DiffLine[] {
  const [a, b] = [before.split("\n"), after.split("\n")];
  const keyOf = (line: string) => line.replace(/,$/, "");
  const keysA = a.map(keyOf);
  const keysB = b.map(keyOf);

  // The lines that both texts start and end with need no table.
  let start = 0;
  while (start < a.length && start < b.length && keysA[start] === keysB[start]) start++;
  let [endA, endB] = [a.length, b.length];
  while (endA > start && endB > start && keysA[endA - 1] === keysB[endB - 1]) [endA, endB] = [endA - 1, endB - 1];

  // For the lines in between, at(i, j) is the length of the longest common subsequence of a from i and b from j.
  const width = endB - start + 1;
  const exact = (endA - start + 1) * width <= maxCells;
  const common = new Uint16Array(exact ? (endA - start + 1) * width : 0);
  const at = (i: number, j: number) => (exact ? common[(i - start) * width + j - start]! : 0);
  for (let i = endA - 1; exact && i >= start; i--) {
    for (let j = endB - 1; j >= start; j--) {
      common[(i - start) * width + j - start] = keysA[i] === keysB[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
    }
  }

  const lines: DiffLine[] = [];
  let [i, j] = [0, 0];
  while (i < a.length || j < b.length) {
    const outside = i < start || (i >= endA && j >= endB);
    const equal = exact && i < endA && j < endB && keysA[i] === keysB[j];
    if (outside || equal) lines.push({ text: b[j]!, before: ++i, after: ++j });
    else if (i < endA && (j === endB || at(i + 1, j) >= at(i, j + 1))) lines.push({ text: a[i]!, before: ++i });
    else lines.push({ text: b[j]!, after: ++j });
  }
  return lines;
}

export const isChanged = (line: DiffLine) => line.before === undefined || line.after === undefined;

/** Replaces each long run of unchanged lines with its length, keeping context lines next to the changes. */
export function collapse(lines: DiffLine[], context: number): (DiffLine | number)[] {
  const out: (DiffLine | number)[] = [];
  for (let from = 0; from < lines.length; ) {
    let to = from;
    while (to < lines.length && !isChanged(lines[to]!)) to++;

    const head = from === 0 ? 0 : context;
    const tail = to === lines.length ? 0 : context;
    const hidden = to - from - head - tail;
    if (hidden > context) out.push(...lines.slice(from, from + head), hidden, ...lines.slice(to - tail, to));
    else out.push(...lines.slice(from, to));

    if (to < lines.length) out.push(lines[to]!);
    from = to + 1;
  }
  return out;
}
