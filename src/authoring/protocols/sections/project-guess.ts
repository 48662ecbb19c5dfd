/** How a system completes a scenario whose project only a program can read. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { ProgramReply, ProgramRequest } from '../../../kernel/user-code/programs.ts';
import type { ProgramDefinition } from '../define.ts';

/** One call of a program in the project's folder. Its reply gives keys of the scenario, and lines that tell of them. */
export interface ProjectGuess {
  readonly program: ProgramDefinition;
  readonly request: ProgramRequest;
  readonly read: (head: ProgramReply['head']) => { readonly words: ValueMap; readonly notes: readonly string[] };
}
