import css from "./Messages.module.css";

const examples: [string, string][] = [
  ['key == "my key"', "exact key match; key == null finds records without a key"],
  ["value.user.id == 9007199254740993", "a field of a JSON value; numbers are compared exactly"],
  ["value.items[0].price > 9.99", "array indexes start at 0"],
  ['value contains "error"', "substring match; use matches for a regular expression"],
  ['headers.trace-id == "x"', "a header, by name"],
  ["partition in [1,2] && offset >= 100", "partition and offset"],
  ['timestamp > "2026-11-23T10:00:00Z"', "record timestamp, or a field with a time; UTC unless it has an offset"],
  ["has(value.error) || size(value) > 1000", "logical operators: and, or, not, or &&, ||, !"],
];

/** Shows examples of the filter syntax. */
export function FilterHelp() {
  return (
    <details>
      <summary>Filter syntax</summary>
      <dl className={css.help}>
        {examples.map(([text, meaning]) => (
          <div key={text} style={{ display: "contents" }}>
            <dt>{text}</dt>
            <dd>{meaning}</dd>
          </div>
        ))}
      </dl>
    </details>
  );
}
