import { type ComponentProps, useState } from "react";
import { type Parsed, type Parser, read } from "../lib/parse.ts";
import { Field } from "./Field.tsx";

/** The text of a field, and what it stands for. */
export interface Input<T = string> extends Parsed<T> {
  text: string;
  setText: (text: string) => void;
}

/** Returns the input for text that the caller stores. */
export function inputOf<T>(text: string, setText: (text: string) => void, parse: Parser<T>): Input<T> {
  return { text, setText, ...read(text, parse) };
}

/** Stores the text of a field. */
export function useInput<T>(parse: Parser<T>, initial = ""): Input<T> {
  const [text, setText] = useState(initial);
  return inputOf(text, setText, parse);
}

interface Props extends ComponentProps<"input"> {
  label: string;
  hint?: string;
  input: Input<unknown>;
  /** The server's objection to the value. */
  error?: string;
}

/** A field that says what is wrong with its text, or how it was understood. */
export function TextField({ label, hint, input, error, ...rest }: Props) {
  return (
    <Field label={label} hint={[input.meaning, hint].filter(Boolean).join(" · ")} error={input.error ?? error}>
      <input className="input" autoComplete="off" {...rest} value={input.text} onChange={(e) => input.setText(e.target.value)} />
    </Field>
  );
}

type TrimmedProps = Omit<ComponentProps<"input">, "onChange"> & { value: string; onChange: (value: string) => void };

/** An input that reports its text trimmed. It shows the text as typed, or a space between two words would be lost. */
export function TrimmedInput({ value, onChange, ...rest }: TrimmedProps) {
  const [text, setText] = useState(value);
  return (
    <input
      className="input"
      autoComplete="off"
      spellCheck={false}
      {...rest}
      value={text.trim() === value ? text : value}
      onChange={(e) => {
        setText(e.target.value);
        onChange(e.target.value.trim());
      }}
    />
  );
}
