/** Matches a string, to skip it, or a name that starts a comparison. */
const compared = /"(?:[^"\\]|\\.)*"|(?<=(?:^|&&|\|\||\s(?:and|or)\s)[\s(!]*)([\p{L}_@][\p{L}\d_@.-]*)(?=\s*(?:[=!]=|[<>]=?)\s*\S)/gu;
/** Matches a path that already starts with a field of the record. */
const field = /^(?:key|value|headers?|partition|offset|timestamp|topic)(?:\.|$)/i;

/** Returns the expression that was probably meant by comparisons that lack "value.", or undefined if there are none. */
export function suggestFilter(text: string): string | undefined {
  const meant = text.replace(compared, (match, name?: string) => (name && !field.test(name) ? `value.${name}` : match));
  return meant === text ? undefined : meant;
}
