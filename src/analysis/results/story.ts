/** The story of a failure as pages show it and story.json stores it: the main part of what `why` prints. */
import * as Schema from 'effect/Schema';
import { isOwnFailure } from '../../judge/verdict.ts';
import { withTimerNames } from '../../kernel/node/timer-names.ts';
import type { VerdictFile } from '../../run/folder/verdict-file.ts';
import type { Judged } from '../../run/judged-run.ts';
import { ContentsTable } from './contents-table.ts';

/** The most steps of a story. */
export const storyStepsMax = 40;
const sketchedMax = { faults: 8, facts: 8 };

/** An input of a node, a fault, a call or a lost message. */
export type StoryStep = typeof StoryStep.Type;
const StoryStep = Schema.Struct({
  atUs: Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)),
  event: Schema.NullOr(Schema.Int),
  node: Schema.String,
  kind: Schema.Literals(['fact', 'fault', 'call', 'loss', 'step']),
  words: Schema.String,
  effects: Schema.Array(Schema.String),
  /** The step that sent the message which this step received. */
  sender: Schema.optionalKey(Schema.Struct({ node: Schema.String, event: Schema.Int, atUs: Schema.Int })),
});

/** A fault or an adversary, with what runs without it have shown (analysis/explain/needed-faults.ts). */
export type StoryFault = typeof StoryFault.Type;
const StoryFault = Schema.Struct({
  id: Schema.String,
  words: Schema.String,
  need: Schema.Literals(['needed', 'replaceable', 'spare', 'untested']),
  without: Schema.NullOr(Schema.Literals(['passes', 'fails otherwise', 'fails by other steps', 'fails alike'])),
});

/** The story of a run's most severe finding. */
export type FailureStory = typeof FailureStory.Type;
export const FailureStory = Schema.Struct({
  faults: Schema.Array(StoryFault),
  /** Whether the failure also occurred in a run without any of the `spare` faults. */
  areEnough: Schema.Boolean,
  steps: Schema.Array(StoryStep).check(Schema.isMaxLength(storyStepsMax)),
  notes: Schema.Array(Schema.String),
  /** Present if the finding is a broken law of training, and is about a model. */
  contents: Schema.optionalKey(ContentsTable),
});

/** A story with the key of its failure, as a hunt keeps it for its page. */
export type FailureSketch = typeof FailureSketch.Type;
export const FailureSketch = Schema.Struct({ key: Schema.String, story: FailureStory });

/** How many questions a story leaves open about its faults. */
export const countUntested = ({ faults, areEnough }: FailureStory): number =>
  faults.filter(({ need }) => need === 'untested').length + Number(!areEnough);

type TimedFault = Readonly<{ id: string; words: string; beginUs: number; hits: number; nodes: readonly string[] }>;

/**
 * A story that needs no repeated run: the finding's facts, and the last faults before them. All faults are `untested`.
 */
export function sketchStory(
  { findings: [finding], world }: Pick<VerdictFile, 'findings' | 'world'>,
  faults: readonly TimedFault[],
  ancestors: Judged['ancestors'] = () => [],
): FailureStory | undefined {
  // A run in the world `direct` has no steps or faults to show.
  if (finding === undefined || !isOwnFailure(finding.class) || world === 'direct') return undefined;

  const findingAsFact = { ...finding, sequence: finding.event, words: finding.message.split('\n')[0]! };
  // An expectation may build its facts itself, and a ledger refuses malformed facts.
  const [findingStep, ...statedFacts] = [findingAsFact, ...(finding.facts ?? [])].map(
    ({ at, sequence, node, words }): StoryStep => {
      return { atUs: at, event: sequence, node, kind: 'fact', words, effects: [] };
    },
  );
  const validFacts = statedFacts.slice(-sketchedMax.facts).filter(Schema.is(StoryStep));
  const facts = validFacts.length > 0 ? validFacts : [findingStep!];
  // A history is judged only at the end of its run.
  const endUs = finding.timeline === undefined ? finding.at : Math.max(...facts.map(({ atUs }) => atUs));
  const earlierFaults = faults.filter(({ beginUs, hits }) => hits > 0 && beginUs <= endUs);
  const strikes = earlierFaults.slice(-sketchedMax.faults).map(({ id, words, beginUs: atUs, nodes: [node = ''] }) => {
    return { atUs, event: null, node, kind: 'fault', words: `fault ${id}: ${words}`, effects: [] } as const;
  });
  const steps = [...strikes, ...addSenders(facts, ancestors)]
    .map((step) => ({ ...step, words: withTimerNames(step.words) }))
    .sort((a, b) => a.atUs - b.atUs || (a.event ?? 0) - (b.event ?? 0));
  const [verb, gain] =
    world === 'sim' ? ['why', 'adds the other steps, and tests the faults'] : ['run --from-journal', 'finds more'];
  return {
    faults: earlierFaults.map(({ id, words }) => ({ id, words, need: 'untested', without: null })),
    areEnough: false,
    steps,
    notes: [`This is a sketch of the failure and the last faults before it: "orrery ${verb}" ${gain}.`],
  };
}

/**
 * The facts, and the steps whose messages directly caused them. Programs' sending steps are omitted, because their
 * messages are only bytes here.
 */
function addSenders(facts: readonly StoryStep[], ancestors: Judged['ancestors']): StoryStep[] {
  const shownEvents = new Set(facts.map(({ event }) => event));
  const withSender = (step: StoryStep): StoryStep[] => {
    const [receiving, cause] = ancestors(step.event!, 2);
    if (receiving?.node !== step.node || cause === undefined || cause.node === receiving.node) return [step];

    const sender = { node: cause.node, event: cause.sequence, atUs: cause.at };
    const involvesProgram = receiving.happening !== undefined || cause.happening !== undefined;
    if (step.kind !== 'fact' || involvesProgram || shownEvents.has(sender.event)) return [{ ...step, sender }];
    shownEvents.add(sender.event);
    const sending = { ...sender, kind: 'step', words: cause.event, effects: [`sends ${receiving.event}`] } as const;
    return [...withSender(sending), { ...step, sender }];
  };
  return facts.flatMap(withSender);
}
