/** Finds a section of a page, for the tests that follow one of its examples. */

/** The section under a heading, with its subsections. A comment in a block of code is no heading. */
export function findSection(page: string, heading: string): string {
  const headings = [...page.matchAll(/^```.*?^```|^(?<marks>#+) (?<text>[^\n]*)/gmsu)].flatMap(({ index, groups }) =>
    groups!['marks'] === undefined ? [] : [{ index, level: groups!['marks'].length, text: groups!['text'] }],
  );
  const start = headings.find(({ text }) => text === heading);
  if (start === undefined) throw new Error(`The page has no heading "${heading}".`);
  const end = headings.find(({ index, level }) => index > start.index && level <= start.level);
  return page.slice(start.index, end?.index);
}
