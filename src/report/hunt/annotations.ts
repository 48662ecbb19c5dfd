/** A problem as a workflow command of GitHub Actions, which shows it beside its line. */
import { printableLines } from '../../kernel/text/plain-words.ts';
import type { CiProblem } from './ci-problems.ts';

/** `::error file=ids.ts,line=6,title=…::MESSAGE` */
export function annotationLine(scenario: string, { file, line, title, message, details }: CiProblem): string {
  const properties = `file=${escapedProperty(file)},line=${line},title=${escapedProperty(`${scenario}: ${title}`)}`;
  return `::error ${properties}::${escapedData([message, ...details].join('\n'))}`;
}

const escapedData = (text: string): string => printableLines(text).replaceAll(/[%\n]/gu, encodeURIComponent);
const escapedProperty = (text: string): string => escapedData(text).replaceAll(/[:,]/gu, encodeURIComponent);
