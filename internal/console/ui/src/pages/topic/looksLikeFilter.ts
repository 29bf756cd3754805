const field = String.raw`(?:key|value|headers?|partition|offset|timestamp|topic)\b(?:\.[\w.]+|\[[^\]]*\])*`;
const begins = new RegExp(
  String.raw`^(?:[\s(!]|not\s)*(?:(?:has|size|lower)\s*\(|"(?:[^"\\]|\\.)*"\s*(?:&&|\|\||and\b|or\b)|${field}\s*(?:[=!<>]|(?:contains|startsWith|endsWith|matches|in)\b))`,
);

/** Returns whether the input starts like a filter expression: a field followed by an operator. */
export const looksLikeFilter = (text: string): boolean => begins.test(text);
