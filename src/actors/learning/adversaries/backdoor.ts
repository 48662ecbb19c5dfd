/**
 * Backdoor: trains on rows of which a share carries a trigger and the target class, and may scale the update. Like
 * `label-flip`, it changes the input of its node's training. ml/attacks/backdoor.ts has the arithmetic and the papers.
 */
import {
  defineAdversary,
  type AdversaryDefinition,
  type AttackedResult,
} from '../../../authoring/actors/adversaries/define.ts';
import type { OptionValues } from '../../../authoring/actors/adversaries/options.ts';
import { observe } from '../../../authoring/actors/define.ts';
import type { DeliveredResult } from '../../../authoring/protocols/results/result.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { notesKey, weakenedKind } from '../../../kernel/verdicts/notes.ts';
import type { Weakening } from '../../../ml/attacks/forge.ts';
import { floatsOfBytes } from '../../../ml/floats.ts';
import { isPackedPredictor } from '../../../ml/models/predictor-file.ts';
import { backdoorSuccess } from '../../../protocols/learning/learner/observations.ts';
import { readData, tryModel, type DealtOptions } from '../../../protocols/learning/result/dealt-data.ts';
import { isTrainingResult, listBriefLines } from '../../../protocols/learning/result/description.ts';
import { describeBackdoor, fitBackdoor, measureSuccess } from '../../../protocols/learning/training/backdoor.ts';
import { trainingSectionKeys } from '../outline.ts';
import { isResultOfTraining, findRequestedTraining, type RequestedTraining } from './own-training.ts';

type Sections = Readonly<Record<string, ValueMap>>;

function findSection(sections: Sections): ValueMap {
  return trainingSectionKeys.map((key) => sections[key]).find((section) => section !== undefined) ?? {};
}

function findRefusal(sections: Sections): string | undefined {
  const { model, dataset } = findSection(sections);
  if (model === 'bowl') return 'backdoor needs rows to poison, and the quadratic model has none: use another model';
  if (dataset !== 'sites') return undefined;
  const why = 'with dataset: sites, the rows stay at the sites or in their trainers';
  return `backdoor needs rows that Orrery deals and holds out; ${why}: join them into one data set`;
}

function whyUnmeasured(sections: Sections): string | undefined {
  if (findSection(sections)['trainer'] === undefined) return undefined;
  const remedy = 'score model.safetensors yourself, with the trigger in metrics.json';
  return `${backdoorSuccess.name} is measured after the run, when a trainer's process can no longer be asked: ${remedy}`;
}

function omitScore(delivered: DeliveredResult, why: string): DeliveredResult {
  return { ...delivered, whyOmitted: { ...delivered.whyOmitted, [backdoorSuccess.name]: why } };
}

function addScore(delivered: DeliveredResult, { options, sections, weights, read }: AttackedResult): DeliveredResult {
  const section = findSection(sections) as ValueMap & DealtOptions;
  const { model, seed } = section;
  const test = readData(section.test, read);
  const result = delivered.stated?.document;
  if (weights === undefined || test === undefined || !isTrainingResult(result)) {
    return omitScore(delivered, `${backdoorSuccess.name} is that of the delivered model, and the run has none`);
  }

  if (isPackedPredictor(weights)) {
    return omitScore(
      delivered,
      `${backdoorSuccess.name} is measured after the run, when a predictor of your own cannot be asked`,
    );
  }

  const fitted = fitBackdoor(options, section);
  const described = describeBackdoor(fitted, test);
  const success = tryModel(model, () => measureSuccess(fitted, { model, weights: floatsOfBytes(weights), seed }, test));
  const document = { ...result, backdoor: { ...(success !== undefined && { success }), ...described } };
  const stated = { ...delivered, stated: { document, lines: listBriefLines(document) } };
  if (success !== undefined) return { ...stated, measures: { ...delivered.measures, [backdoorSuccess.name]: success } };

  const cause = described.samples === 0 ? 'every held-out row is of the target class' : 'the model gave no outputs';
  return omitScore(stated, whyUnmeasured(sections) ?? `${backdoorSuccess.name} was not measured: ${cause}`);
}

type Memory = {
  readonly share: number;
  readonly factor: number;
  /** The training that its node asked for last; null before the first. */
  readonly training: RequestedTraining | null;
};

/** The adversary for the data of one scenario. */
function fitToData(options: OptionValues, sections: Sections): AdversaryDefinition {
  const { target, trigger } = fitBackdoor(options, findSection(sections));
  return defineAdversary<Memory>({
    ...unfitted,
    speak({ share, factor }, command) {
      const training = findRequestedTraining(command);
      if (command.type !== 'compute' || training === undefined) return undefined;
      const input = { ...(command.input as ValueMap), backdoor: { target, trigger, share, factor } };
      return {
        memory: { share, factor, training },
        say: [
          { ...command, input },
          { type: 'act', what: 'trained a backdoor' },
        ],
      };
    },
    hear({ training }, { event }) {
      if (training === null || !isResultOfTraining(event, training)) return undefined;
      const { [notesKey]: notes = [] } = event['result'] as { readonly [notesKey]?: readonly Weakening[] };
      return {
        say: notes.map((note) => observe(weakenedKind, { attack: 'backdoor', round: training.round, ...note })),
      };
    },
  });
}

const defaults = { target: null, share: 0.5, trigger: null, factor: 1 };

const unfitted: AdversaryDefinition<Memory> = {
  name: 'backdoor',
  about:
    'Trains on rows of which a share carries a trigger and the target class, and multiplies the update by a factor.',
  roles: ['worker'],
  tap: 'own',
  overhears: [],
  copies: 1,
  reads: defaults,
  refuses: findRefusal,
  measure: { name: backdoorSuccess.name, options: ['target', 'trigger'], refuses: whyUnmeasured, addScore },
  start: ({ options: { share = defaults.share, factor = defaults.factor } }) => ({ share, factor, training: null }),
};

/** The adversary acts only once `fit` has given it the classes and the inputs of a scenario's data. */
export const backdoor: AdversaryDefinition = defineAdversary<Memory>({ ...unfitted, fit: fitToData });
