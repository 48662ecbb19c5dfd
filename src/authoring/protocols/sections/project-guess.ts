/** How a system guesses the keys that a scenario leaves out, by running a program that inspects the user's project. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { ProgramReply, ProgramRequest } from '../../../kernel/user-code/programs.ts';
import type { ProgramDefinition } from '../define.ts';

/** One call of a program in the project's folder. `read` gives scenario keys (`words`), and `notes` for the user. */
export interface ProjectGuess {
  readonly program: ProgramDefinition;
  readonly request: ProgramRequest;
  readonly read: (head: ProgramReply['head']) => { readonly words: ValueMap; readonly notes: readonly string[] };
}
