/**
 * Tells on which of its present persons a live site may have trained, in any of its trainings.
 *
 * A *key* is a salted hash of a person's id, or of a row's cells if no column identifies persons. The history has only the
 * keys of the latest reading. So it grows no larger than the site, and it forgets the key of an erased person.
 */

export interface TrainingHistory {
  /** The keys on which the site may have trained. */
  readonly trained: readonly number[];
  /** Its other keys. */
  readonly untrained: readonly number[];
  /** The groups of the trained keys that have left its data. A key of such a group is not taken for new. */
  readonly departedGroups: readonly number[];
}

/** There are so few groups that a group does not identify a person. */
const groupCount = 256;
const groupOf = (key: number): number => key % groupCount;

interface KeyRules {
  /** Whether the keys stand for rows, so that a corrected cell changes a key. */
  readonly areRows: boolean;
  /** Set under `privacy`, where one person's departure must not decide whether others are scored. */
  readonly judgesSingly: boolean;
}

/** Whether the keys that the history lacks may be former persons under other ids, or former rows with other cells. */
function mayBeRenamed({ trained }: TrainingHistory, departed: number, { areRows, judgesSingly }: KeyRules): boolean {
  if (departed === 0) return false;
  if (judgesSingly) return departed === trained.length;
  return areRows || departed > trained.length / 2;
}

/** Carries a history over to the keys of a new reading, before the site trains on them. */
export function carryOver(history: TrainingHistory, present: ReadonlySet<number>, rules: KeyRules): TrainingHistory {
  const trained = new Set(history.trained);
  const untrained = new Set(history.untrained);
  const departed = history.trained.filter((key) => !present.has(key));
  const groups = new Set([...history.departedGroups, ...departed.map(groupOf)]);
  const isRenamed = mayBeRenamed(history, departed.length, rules);

  const mayBeTrained = (key: number): boolean => {
    if (trained.has(key)) return true;
    if (untrained.has(key)) return false;
    return isRenamed || (!rules.judgesSingly && groups.has(groupOf(key)));
  };
  return { ...divideKeys(present, mayBeTrained), departedGroups: [...groups].sort((a, b) => a - b) };
}

export function divideKeys(
  keys: ReadonlySet<number>,
  isTrained: (key: number) => boolean,
): Pick<TrainingHistory, 'trained' | 'untrained'> {
  return { trained: [...keys].filter(isTrained), untrained: [...keys].filter((key) => !isTrained(key)) };
}
