/** Reads the flags with which the owner of a table declares its columns of consent. Several commands share them. */
import type { ConsentDeclarations } from '../../../ml/data/persons/declarations.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';

/** Each answer is written as `COLUMN=ANSWER`. */
export interface DeclarationFlags {
  readonly meansYes?: readonly string[] | undefined;
  readonly meansNo?: readonly string[] | undefined;
  readonly ignoreColumn?: readonly string[] | undefined;
  /** What a node's policy declares. It overrides the flags. */
  readonly policyDeclarations?: ConsentDeclarations | undefined;
}

/** The column ends at the first "=" outside parentheses, because a header may have a legend such as (1=yes). */
function splitAnswer(flag: string, text: string): { readonly column: string; readonly answer: string } {
  const [, column, answer] = /^((?:\([^()]*\)|[^=(])+)=(.*)$/su.exec(text) ?? /^([^=]+)=(.*)$/su.exec(text) ?? [];
  if (column !== undefined && answer !== undefined) return { column, answer };
  throw new CommandRefused(`${flag} needs the column and the answer, as in ${flag} "consent=Sure"`);
}

/** What the flags declare; undefined if none of them is given. Throws `CommandRefused`. */
export function readDeclarations(flags: DeclarationFlags): ConsentDeclarations | undefined {
  const { meansYes = [], meansNo = [], ignoreColumn = [], policyDeclarations } = flags;
  const answers = new Map<string, { yes: string[]; no: string[] }>();
  for (const [sense, texts] of [
    ['yes', meansYes],
    ['no', meansNo],
  ] as const) {
    for (const { column, answer } of texts.map((text) => splitAnswer(`--means-${sense}`, text))) {
      if (ignoreColumn.includes(column)) {
        throw new CommandRefused(`--means-${sense} and --ignore-column both name "${column}": keep one`);
      }
      if (!answers.has(column)) answers.set(column, { yes: [], no: [] });
      answers.get(column)![sense].push(answer);
    }
  }
  const entries = [...answers, ...ignoreColumn.map((column) => [column, 'ignore'] as const)];
  return entries.length === 0 ? policyDeclarations : { ...Object.fromEntries(entries), ...policyDeclarations };
}
