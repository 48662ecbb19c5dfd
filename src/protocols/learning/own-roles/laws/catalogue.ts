/**
 * The laws of training, and what the author of a protocol can declare about them.
 * docs/reference/topics/algorithms.md explains both.
 *
 * A *law* is an invariant that holds only for some protocols. A hunt learns from runs without faults which laws apply.
 */
import * as Schema from 'effect/Schema';
import type { Observation } from '../../../../kernel/properties.ts';

/** A law's name is that of its expectation. `unexercised` says why runs without faults may have nothing to judge. */
type Law = { readonly name: string; readonly unexercised: string };

const noUpdates = 'too few updates were combined';
const noSteps = 'too few models were delivered';
const noHabit = 'too few rounds are alike';

/** The laws that a hunt learns, by their ids. */
export const learnedLaws = {
  once: { name: 'no update counts twice in one sum', unexercised: noUpdates },
  spent: { name: 'no update is added to weights that hold it', unexercised: noUpdates },
  repeat: { name: 'a repeated training counts once', unexercised: noUpdates },
  base: { name: 'an update is trained from the model of its round', unexercised: noUpdates },
  whole: { name: 'the factors of whole models add up to 1', unexercised: noSteps },
  descent: { name: 'a model keeps the trainings of the model before it', unexercised: noSteps },
  resume: { name: 'a learner trains on from its own last model', unexercised: 'no learner delivers models' },
  forward: { name: 'rounds never run backwards', unexercised: noSteps },
  state: { name: 'the state of an optimiser survives a restart', unexercised: 'no step uses an earlier one' },
  rate: { name: 'the learning rate never rises', unexercised: 'too few steps have one update from every learner' },
  steady: {
    name: 'rounds with all their updates weigh the same',
    unexercised: 'too few steps have updates of one round alone',
  },
  turns: { name: 'every learner trains again after the faults', unexercised: 'fewer than six rounds were trained' },
  heard: {
    name: 'every learner is counted again after the faults',
    unexercised: 'no server delivers six rounds or more',
  },
  everyone: { name: 'no learner is left out of every round', unexercised: 'fewer than four rounds were trained' },
  kept: { name: 'the state of a counted job is kept', unexercised: 'no node takes up its result in a later round' },
  single: { name: 'no step is taken twice in a round', unexercised: noHabit },
  ahead: { name: 'no state is ahead of its model', unexercised: noHabit },
  label: {
    name: 'no value is passed on under a wrong round',
    unexercised:
      "no message has a value beside its round, whose field is round unless learning(…) has fields: { round: 'NAME' }",
  },
  counter: { name: 'no counter turns back', unexercised: 'no job takes a counter' },
} as const satisfies Record<string, Law>;

/** The names of the laws that are in force where the protocol declares the part of that name. */
export const declaredLaws = {
  staleness: 'updates are no staler than declared',
  weighs: 'updates are weighed as declared',
  missing: 'a missing update counts as declared',
} as const;

export type LearnedLawId = keyof typeof learnedLaws;
export type LawId = LearnedLawId | keyof typeof declaredLaws;

export const learnedLawIds = Object.keys(learnedLaws) as LearnedLawId[];
export const declaredLawIds = Object.keys(declaredLaws) as (keyof typeof declaredLaws)[];
export const lawIds: readonly LawId[] = [...learnedLawIds, ...declaredLawIds];

/**
 * The *laws of wiring* follow which job reads which result. Each is learned as *habits* of single fields, such as "the
 * field `momentum` of the job `stepped` is read in the next round" (habits.ts), and judges nothing but those habits.
 */
const lawsOfHabits = ['kept', 'single', 'ahead', 'label', 'counter'] as const;

/** The laws that can have habits. The first three have them for the user's own jobs. */
export const wiringLawIds = ['once', 'spent', 'base', ...lawsOfHabits] as const;
export type WiringLawId = (typeof wiringLawIds)[number];

/** Whether a law is in force only through its habits. */
export const needsHabit = (id: LawId): boolean => lawsOfHabits.some((one) => one === id);

/** The law of an entry under `training.laws` or `waives`, which may go on with a habit or its key. */
export const lawOf = (entry: string): LawId => entry.split(' ')[0] as LawId;

export const isLearnedLaw = (id: LawId): id is LearnedLawId => Object.hasOwn(learnedLaws, id);

export const nameLaw = (id: LawId): string => (isLearnedLaw(id) ? learnedLaws[id].name : declaredLaws[id]);

/** The names of the fields in which messages state their round and their sender's rows; null if no message does. */
export interface DeclaredFields {
  /** The default is `round`. */
  readonly round?: string | null;
  /** The default is `samples`, `rows` or `examples`, also after `n` or `num`. */
  readonly rows?: string | null;
}

/** What runs without faults cannot show of a protocol. These are parts of `learning(…)`. */
export interface Declarations {
  /** The fields that attacks and laws read, as in `{ round: 'step', rows: 'count' }`. */
  readonly fields?: DeclaredFields;
  /**
   * `none` if every update must be trained from the model that it is added to. Otherwise, by how many rounds that model
   * may be newer, and whether an older update must weigh less than a fresher one in the same sum.
   */
  readonly staleness?: 'none' | { readonly rounds: number; readonly discounted?: boolean };
  /** Whether the updates of a round count in the delivered model by their learners' rows, or all alike. */
  readonly weighs?: 'rows' | 'equally';
  /** Whether the other updates of a round make up for a missing one, or keep the weight that they had. */
  readonly missing?: 'renormalise' | 'countAsZero';
  /**
   * The laws that this protocol breaks on purpose. They neither fail a run nor warn. A law of wiring can be waived for one
   * field, as in `kept stepped.momentum`.
   */
  readonly waives?: readonly (LearnedLawId | `${WiringLawId} ${string}`)[];
}

/** The keys of `Declarations`. */
export const declarationKeys = ['fields', ...declaredLawIds, 'waives'] as const;

const HabitText = Schema.String.check(Schema.isPattern(new RegExp(`^(?:${wiringLawIds.join('|')}) .+ = .+$`, 'u')));
const PlainLaw = Schema.Literals(learnedLawIds.filter((id) => !needsHabit(id)));

/** The value of `training.laws`: `off`, or by role the learned laws and habits that hold its nodes. */
export const LawsInForce = Schema.Union([
  Schema.Literal('off'),
  Schema.Record(Schema.String, Schema.Array(Schema.Union([PlainLaw, HabitText]))),
]);
export type LawsInForce = typeof LawsInForce.Type;

/** What one observation has shown about one law at the nodes of one role. */
export interface LawCheck {
  readonly law: LawId;
  readonly role: string;
  /**
   * Whether this check is evidence that the protocol is meant to keep the law. A hunt learns the law only if all checks
   * of runs without faults are. This is stricter than keeping the law, so that faults have room to change a sound run.
   */
  readonly supportsLaw: boolean;
  /** Present if the law is broken: a sentence about the training. */
  readonly violation?: string;
  /** The observation of the earlier job that the violation is about. */
  readonly earlier?: Observation | undefined;
  /** For the check of a habit: the entry of `waives` that lifts this habit alone. */
  readonly waiver?: string;
  /** Set if the violation says that a declared law cannot be judged. */
  readonly isUnjudged?: true;
}

/** Makes the check of a law that needs no other evidence than that it holds. */
export function checkLaw(law: LawId, role: string, violation: string | undefined, earlier?: Observation): LawCheck {
  return violation === undefined
    ? { law, role, supportsLaw: true }
    : { law, role, supportsLaw: false, violation, earlier };
}

function isStaleness(staleness: unknown): boolean {
  if (typeof staleness !== 'object' || staleness === null) return staleness === 'none';
  const { rounds, discounted = false, ...others } = staleness as Record<string, unknown>;
  const isCount = rounds === Infinity || (Number.isInteger(rounds) && Number(rounds) >= 0);
  return isCount && typeof discounted === 'boolean' && Object.keys(others).length === 0;
}

const isWaiver = (entry: string): boolean =>
  isLearnedLaw(entry as LawId) || wiringLawIds.some((id) => entry.startsWith(`${id} `));

/** Throws if a declaration has a value that means nothing. */
export function checkDeclarations({ staleness = 'none', weighs = 'rows', missing, waives = [] }: Declarations): void {
  if (!isStaleness(staleness)) {
    const forms = "'none', { rounds: 3 } or { rounds: Infinity, discounted: true }";
    throw new Error(`the staleness of learning() has one of the forms ${forms}`);
  }
  if (!['rows', 'equally'].includes(weighs)) throw new Error("the part weighs of learning() is 'rows' or 'equally'");
  if (missing !== undefined && !['renormalise', 'countAsZero'].includes(missing)) {
    throw new Error("the part missing of learning() is 'renormalise' or 'countAsZero'");
  }
  if (!Array.isArray(waives) || !waives.every((entry) => isWaiver(String(entry)))) {
    throw new Error(`the part waives of learning() is a list of these laws: ${learnedLawIds.join(', ')}`);
  }
}
