/** Matches a field of the filter language with its path, such as value.items[0]. */
const field = String.raw`(?:key|value|headers?|partition|offset|timestamp|topic)\b(?:\.[\w.]+|\[[^\]]*\])*`;
/** Matches the start of an expression: after any negations and parentheses, a call, a string and a logical operator, or a comparison. */
const begins = new RegExp(
  String.raw`^(?:[\s(!]|not\s)*(?:(?:has|size|lower)\s*\(|"(?:[^"\\]|\\.)*"\s*(?:&&|\|\||and\b|or\b)|${field}\s*(?:[=!<>]|(?:contains|startsWith|endsWith|matches|in)\b))`,
);

/** Returns whether the input starts like a filter expression: a field followed by an operator. */
export const looksLikeFilter = (text: string): boolean => begins.test(text);

/** Matches a string, to skip it, or a name that starts a comparison. */
const compared = /"(?:[^"\\]|\\.)*"|(?<=(?:^|&&|\|\||\s(?:and|or)\s)[\s(!]*)([A-Za-z_][\w.]*)(?=\s*(?:[=!]=|[<>]=?)\s*\S)/g;

/** Returns the expression that was probably meant by comparisons that lack "value.", or undefined if there are none. */
export function suggestFilter(text: string): string | undefined {
  const meant = text.replace(compared, (match, name?: string) => (name && !looksLikeFilter(`${name} ==`) ? `value.${name}` : match));
  return meant !== text && looksLikeFilter(meant) ? meant : undefined;
}
