const field = String.raw`(?:key|value|headers?|partition|offset|timestamp|topic)\b(?:\.[\w.]+|\[[^\]]*\])*`;
const begins = new RegExp(
  String.raw`^(?:[\s(!]|not\s)*(?:(?:has|size|lower)\s*\(|"(?:[^"\\]|\\.)*"\s*(?:&&|\|\||and\b|or\b)|${field}\s*(?:[=!<>]|(?:contains|startsWith|endsWith|matches|in)\b))`,
);

/** Whether a search is meant as an expression: it begins with a field and what is asked of it. */
export const looksLikeFilter = (text: string): boolean => begins.test(text);
