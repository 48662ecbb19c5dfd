/**
 * The first line of scenario.resolved.yaml: which format its values have.
 *
 * It is a comment, so that every program that reads YAML reads the file. A file without it was written before there was
 * a mark, in format 1. What people write has none and needs none, because words of scenarios are only added.
 */

/** The name of the file in the folder of a run. */
export const resolvedFileName = 'scenario.resolved.yaml';

/** This version is raised when a word of resolved scenarios changes its meaning. */
export const resolvedFormat = 1;

export const resolvedMark = (format: number): string => `# Resolved scenario of Orrery, format ${format}`;

const pattern = new RegExp(`^${resolvedMark(0).replace(/0$/u, String.raw`(\d{1,9})\b`)}`, 'u');

/**
 * Whether Orrery wrote a text, with every value that decided a run; the second beginning is from before there was a
 * mark.
 */
export const isResolvedText = (text: string): boolean =>
  pattern.test(text) || text.startsWith('# Every value of one run, written by Orrery');

/** Whether a hunt, `orrery shrink` or `orrery chain init` wrote a text, as the comment at its top tells. */
export const isWrittenByCommand = (text: string): boolean =>
  /orrery[\s#]+(?:shrink|chain init)/u.test(/^(?:#.*\r?\n)*/u.exec(text)![0]);

/** What is wrong with the mark of a text, as the end of a sentence; undefined where nothing is. */
export function wrongWithMark(text: string): string | undefined {
  const format = Number(pattern.exec(text)?.[1] ?? resolvedFormat);
  if (format <= resolvedFormat) return undefined;
  return `was written by a later Orrery, in format ${format}, and this one reads format ${resolvedFormat}: run it with that one`;
}
