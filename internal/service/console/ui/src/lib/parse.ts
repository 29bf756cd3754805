// What the text of a field stands for. A form stores only text, and parses it in each render, so it cannot act on an earlier value.
import { count } from "./format.ts";
import { formatAmount, parseAmount, parseDecimal } from "./units.ts";

/** Valid text has a value, invalid text has an error, and blank text has neither. */
export interface Parsed<T = string> {
  value?: T;
  error?: string;
  /** How the text was understood, if it could be misread. */
  meaning?: string;
}

/** Parses text that is trimmed and not blank. It accepts what the console and the commands print. */
export type Parser<T = string> = (text: string) => Parsed<T>;

/** Parses the text of a field. */
export const read = <T>(text: string, parse: Parser<T>): Parsed<T> => (text.trim() ? parse(text.trim()) : {});

/** Returns whether none of the fields has an error. A form must check its optional fields too, or invalid text would count as blank. */
export const valid = (...fields: Parsed<unknown>[]) => fields.every((field) => !field.error);

export const maxInt = 2n ** 31n - 1n;
export const maxLong = 2n ** 63n - 1n;

/** Returns a parser of whole numbers, with or without thousands separators. The value is a decimal string. */
export function integer(min: number | bigint, max: number | bigint = maxLong): Parser {
  return (text) => {
    if (!/^[+-]?(\d+|[1-9]\d{0,2}(,\d{3})+)$/.test(text)) return { error: "Enter a whole number." };
    const value = BigInt(text.replaceAll(",", ""));
    if (value < min) return { error: `Enter at least ${count(min)}.` };
    return value > max ? { error: `Enter at most ${count(max)}.` } : { value: String(value) };
  };
}

export const parseOffset = integer(0);
export const parseCount = integer(1, maxInt);
export const parseSigned = integer(-maxLong - 1n);

/** Returns a parser of a config's values. It converts a number to the config's unit, and leaves other types for the broker to check. */
export function configValue({ type, unit }: { type?: string; unit?: string } = {}): Parser {
  return (text) => {
    if (type !== "short" && type !== "int" && type !== "long") return { value: text };
    if (text === "unlimited") return { value: String(type === "long" ? maxLong : maxInt) };

    const { value, error } = parseSigned(/^no (time )?limit$/.test(text) ? "-1" : parseAmount(text, unit));
    const example = unit === "bytes" ? "1 GiB" : formatAmount("1", unit) && "30 min or 7 days";
    if (!value) return { error: example ? `Enter a whole number of ${unit}, or an amount such as ${example}.` : error };
    // Whichever form was typed, the other one is shown.
    const inUnit = unit && !value.startsWith("-") ? `${count(value)} ${unit}` : undefined;
    return { value, meaning: (value === text && formatAmount(value, unit)) || inUnit };
  };
}

/** Parses a duration into milliseconds. Unlike in a topic's configs, which can last for months, a lone "m" is minutes. */
export const parseMs: Parser = (text) => configValue({ type: "long", unit: "ms" })(text.replace(/(?<=\d ?)m$/, "min"));

/** Refuses a small number without a unit, because 7 would mean 7 ms to the broker and 7 days to the user. */
export function withUnit(parse: Parser, error: string): Parser {
  return (text) => {
    const parsed = parse(text);
    const bare = parseDecimal(text);
    const unclear = bare !== undefined && bare < 60_000;
    return parsed.error || unclear ? { error } : parsed;
  };
}

/** Parses how long ago something was into milliseconds. */
export const parseAge: Parser = (text) => {
  const error = "Enter a duration with its unit, such as 15m, 1h30m or 7d.";
  const { value } = withUnit(parseMs, error)(text.replace(/ ago$/, ""));
  return value && Number(value) >= 0 ? { value } : { error };
};

const notAList = "Enter one name, not a list.";

/** Parses an ID that a client chooses, such as a group's, which can have commas and spaces. */
export const parseId: Parser = (text) => {
  if (/\p{C}/u.test(text)) return { error: "The name contains an invisible character." };
  return { value: text, meaning: /[,;\s]/.test(text) ? "This is one name, not a list" : undefined };
};

/** Parses the name of one thing. Only a certificate's distinguished name, such as CN=shop,O=Example, can have commas. */
export const parseName: Parser = (text) => (/[,;]/.test(text) && !text.includes("=") ? { error: notAList } : parseId(text));

/** Parses the topic of an ACL: a name, a prefix or *. */
export const parseTopicPattern: Parser = (text) =>
  /^(\*|[\w.-]+)$/.test(text) ? { value: text } : { error: 'A topic name can contain only letters, digits, ".", "_" and "-".' };

/** Parses a principal. A bare name is that of a user. */
export const parsePrincipal: Parser = (text) => {
  const [, type = "", name = ""] = /^(?:(user|group|role)\s*:\s*)?(.*)$/is.exec(text)!;
  if (!name) return { error: `Enter a name after ${text}` };
  const { error, meaning } = parseName(name);
  if (error) return { error };
  // An input joins pasted lines with spaces.
  if (name.startsWith("User:") || /[\s,;](user|group|role)\s*:/i.test(name)) return { error: notAList };
  if (/\s/.test(name) && !/[:=]/.test(text)) return { error: `${notAList} For a name with a space, enter User:${name}` };

  if (type) return { value: `${type[0]!.toUpperCase()}${type.slice(1).toLowerCase()}:${name}`, meaning };
  return { value: name.includes(":") ? name : `User:${name}` }; // an authorizer can have other types
};

/** Parses the name of a user, which may be written as a principal. */
export const parseUser: Parser = (text) => {
  const { value, error } = parsePrincipal(text);
  if (!value) return { error };
  return /^(Group|Role):/.test(value) ? { error: "Enter a user, not a group or a role." } : { value: value.replace(/^User:/, "") };
};
