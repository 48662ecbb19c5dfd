/** How a run learns whether own roles have applied `training.aggregate`, which has no effect unless a job does so. */
import { judgeNotePrefix } from '../../../kernel/verdicts/notes.ts';

/** The note with which a node says that a job has applied another rule than the mean. */
export const ruleAppliedKind: string = `${judgeNotePrefix}rule-applied`;
