/** The story of a failure as pages show it and story.json stores it: the main part of what `why` prints. */
import * as Schema from 'effect/Schema';
import { isOwnFailure } from '../../judge/verdict.ts';
import type { VerdictFile } from '../../run/folder/verdict-file.ts';
import type { FaultTime } from '../run-tables/fault-times.ts';

/** The most steps of a story. */
export const storyStepsMax = 40;
const sketchedFaultsMax = 8;

/** An input of a node, a fault, a call or a lost message. */
export type StoryStep = typeof StoryStep.Type;
const StoryStep = Schema.Struct({
  atUs: Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)),
  event: Schema.NullOr(Schema.Int),
  node: Schema.String,
  kind: Schema.Literals(['fact', 'fault', 'call', 'loss', 'step']),
  words: Schema.String,
  effects: Schema.Array(Schema.String),
  /** The step that sent the message which this one received. */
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
  /** Whether a run without all the spare faults together has failed alike. */
  areEnough: Schema.Boolean,
  steps: Schema.Array(StoryStep).check(Schema.isMaxLength(storyStepsMax)),
  notes: Schema.Array(Schema.String),
});

/** What can be told without repeating a run: its facts, and the last faults before them. None is called needed. */
export function sketchStory(
  { findings: [finding], world }: Pick<VerdictFile, 'findings' | 'world'>,
  faults: readonly FaultTime[],
): FailureStory | undefined {
  if (finding === undefined || !isOwnFailure(finding.class)) return undefined;

  const earlier = faults.filter(({ beginUs, hits }) => hits > 0 && beginUs <= finding.at);
  const strikes = earlier.slice(-sketchedFaultsMax).map(({ id, words, beginUs: atUs, nodes: [node = ''] }) => {
    return { atUs, event: null, node, kind: 'fault', words: `fault ${id}: ${words}`, effects: [] } as const;
  });
  const own = { ...finding, sequence: finding.event, words: finding.message.split('\n')[0]! };
  const facts = (finding.facts?.length ? finding.facts : [own]).map(({ at, sequence, node, words }) => {
    return { atUs: at, event: sequence, node, kind: 'fact', words, effects: [] } as const;
  });
  const verb = world === 'sim' ? '"orrery why" adds the steps between them' : '"orrery run --from-journal" finds more';
  return {
    faults: earlier.map(({ id, words }) => ({ id, words, need: 'untested', without: null })),
    areEnough: false,
    steps: [...strikes, ...facts].slice(0, storyStepsMax).sort((a, b) => a.atUs - b.atUs),
    notes: [`These are only the facts, and the last faults before them: ${verb}.`],
  };
}
