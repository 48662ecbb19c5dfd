/** The result of a data lease. Its figures come from rows of the requester, or else with noise from the owners. */
import * as Schema from 'effect/Schema';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { DatasetRefused, encodeDataset, type Dataset, type NamedFile } from '../../../ml/data/dataset.ts';
import type { Gunzip } from '../../../ml/data/datasets.ts';
import type { Encoding } from '../../../ml/data/encoding.ts';
import type { OwnOptions } from '../../../ml/data/own-options.ts';
import { firstWeights } from '../../../ml/models/first-weights.ts';
import { parametersOfFile } from '../../../ml/models/model-file.ts';
import { ModelRefused } from '../../../ml/models/model-refused.ts';
import { readSafetensors, SafetensorsRefused } from '../../../ml/models/safetensors-reader.ts';
import { addUp } from '../../../ml/training/held-out-sums.ts';
import { estimateScores, NoisedScores } from '../../learning/learner/noised-scores.ts';
import { joinPersons } from '../../learning/learner/persons.ts';
import { readPersonalRows } from '../../learning/private-training/personal-rows.ts';
import { RecordedTerms } from '../../learning/private-training/terms.ts';
import {
  makeFileResult,
  parseModelDescription,
  scoreWeights,
  type BuiltInModel,
  type FileFacts,
} from '../../learning/result/file-result.ts';
import type { TrainingResult } from '../../learning/result/training-result.ts';
import type { Contributions } from '../../learning/training/contributions.ts';
import { encodingIn, readMetadata, provenanceMetadataKeys } from '../../learning/training/provenance.ts';
import { probeOf } from '../../learning/training/site-shape.ts';
import { boundWords, epsilonOf, withCharge, type Charge } from '../../personal-data/budget.ts';
import { makeRowForm } from '../home/shape.ts';
import type { LeaseTraining } from '../home/terms.ts';
import { lineageMark, readLineage } from '../joint-leases/merge.ts';

/** A product that took part in the first `rounds`. In a joint lease, `part` is its last model, which states its rows. */
export interface LeaseMember {
  readonly name: string;
  readonly rounds: number;
  readonly part?: Uint8Array | undefined;
  readonly reason?: string | undefined;
}

/** What a requester has of an ended lease. */
export interface LeaseFacts {
  readonly file: Uint8Array;
  readonly members: readonly LeaseMember[];
  readonly terms: (Pick<LeaseTraining, 'rate' | 'seed'> & { readonly start: unknown }) | undefined;
  readonly stopped: string | undefined;
}

/** A CSV file with the columns of the product, or a sentence that says why there is none. */
export type TestTable =
  | (NamedFile & Pick<OwnOptions, 'person' | 'consentColumns' | 'consentDate'> & { readonly gunzip: Gunzip })
  | string;

type Leased = {
  readonly model: BuiltInModel;
  readonly weights: Float32Array;
  readonly encoding: Encoding;
  readonly vocabulary: number | undefined;
};

/** Undefined for a model that the owner has installed, or a file that contradicts its own metadata. */
function readLeased(file: Uint8Array): Leased | undefined {
  try {
    const { metadata, tensors } = readSafetensors(file);
    const encoding = encodingIn(metadata);
    if (encoding === undefined) return undefined;

    const embedding = encoding.kind === 'tokens' ? tensors.find(({ name }) => name === '0.weight') : undefined;
    const vocabulary = embedding?.shape[0];
    const model = parseModelDescription(metadata[provenanceMetadataKeys.model] ?? '', probeOf(encoding, vocabulary));
    return model && { model, encoding, vocabulary, weights: parametersOfFile(model, file) };
  } catch (error) {
    const isUnfit = [SafetensorsRefused, ModelRefused, DatasetRefused, RangeError].some((one) => error instanceof one);
    if (isUnfit) return undefined;
    throw error;
  }
}

function readTestRows(table: Exclude<TestTable, string>, { encoding, vocabulary }: Leased): Dataset {
  const form = makeRowForm(encoding, { label: encoding.label ?? 'label', missing: 'skip', vocabulary });
  // Scoring needs no subjects. Their column must be known only where all others are read as features.
  const subjectColumn = form.features === undefined ? 'subject' : '(no column)';
  const reading = { findsPersons: true, person: table.person, declarations: table.consentColumns };
  const { persons } = readPersonalRows(table, form, subjectColumn, table.gunzip, undefined, table.consentDate, reading);
  return joinPersons([...persons.values()].map((rows) => encodeDataset(rows))).data;
}

/** Whether the leased model differs from its first weights; undefined where the requester no longer has those. */
function haveWeightsMoved({ terms }: LeaseFacts, leased: Leased | undefined): boolean | undefined {
  if (terms?.start !== null || leased === undefined) return terms?.rate === 0 ? false : undefined;
  return firstWeights(leased.model, terms.seed).some((weight, at) => weight !== leased.weights[at]);
}

function weighMembers(members: readonly LeaseMember[]): Contributions {
  const rows = members.map(({ part }) => (part && readLineage(part)?.rows) ?? 1);
  const rowsIn = (round: number): number => addUp(rows.filter((_, place) => members[place]!.rounds > round));
  return members.map(({ name: site, rounds, reason }, place) => {
    const weight = addUp(Array.from({ length: rounds }, (_, round) => rows[place]! / rowsIn(round)));
    return { site, rounds, weight, ...(reason !== undefined && { reason }) };
  });
}

function readScores(file: Uint8Array | undefined): NoisedScores[] {
  const { scores }: Record<string, unknown> = Object(parseJson(file && readMetadata(file)?.[lineageMark]));
  return Schema.is(NoisedScores)(scores) ? [scores] : [];
}

/** The figures that owners have stated. `remedy` says how to get others. */
function poolScores({ file, members }: LeaseFacts, round: number, remedy: string): Pick<FileFacts, 'scores' | 'note'> {
  const partScores = members.flatMap(({ part }) => readScores(part));
  const all = [...readScores(file), ...partScores].filter(({ isRegression, sums }) => !isRegression || sums.length > 1);
  if (all.length === 0) return { note: `No owner has scored the model. ${remedy}` };
  const estimated = estimateScores(all, encodingIn(readMetadata(file) ?? {})?.outputs ?? []);
  if (estimated === undefined) return { note: `Noise hides the score on so few held-out persons. ${remedy}` };

  const { scores, margin } = estimated;
  const scored = partScores.length === 0 ? round : round - 1;
  const model = scored === round ? '' : ` It is of round ${scored}, as no owner sees the last model.`;
  const note = `The model's score has noise of ±${margin.toFixed(3)}.${model} ${remedy}`;
  return { scores: { ...scores, round: scored, sites: all.length }, note };
}

/** The ε of the rounds in the model, by the terms in the owners' files. Undefined if a file lacks them. */
export function describePrivacy({ file, members }: LeaseFacts): string | undefined {
  const charges: Charge[] = [];
  let delta = 0;
  for (const { part = file, rounds } of members.filter((member) => member.rounds > 0)) {
    const [terms] = [parseJson(readMetadata(part)?.[provenanceMetadataKeys.privacy])].flat();
    if (!Schema.is(RecordedTerms)(terms) || !terms?.privacy) return undefined;
    if (terms.origin.isPersonal) return 'No ε holds, because the first weights have learned from personal rows.';
    const { samplingRate, noiseMultiplier, steps } = terms.privacy;
    charges.push({ samplingRate, noiseMultiplier, steps: rounds * steps });
    ({ delta } = terms.privacy);
  }
  const atOne = boundWords(Math.max(...charges.map((charge) => epsilonOf([charge], delta))));
  const atAll = boundWords(epsilonOf(charges.reduce<readonly Charge[]>(withCharge, []), delta));
  const joint = charges.length > 1 ? ` in one product, and ${atAll} in all ${charges.length}` : '';
  return `Deployed, the model has ${atOne} at δ = ${delta} for a person${joint}.`;
}

/** Makes the result of an ended lease. Throws `DatasetRefused` for a table that does not fit the model. */
export function makeLeaseResult(facts: LeaseFacts, table: TestTable): TrainingResult {
  const { file, members, stopped } = facts;
  const leased = readLeased(file);
  const known = {
    round: Math.max(...members.map(({ rounds }) => rounds)),
    contributions: weighMembers(members),
    hasMoved: haveWeightsMoved(facts, leased),
    stopped,
  };
  const byOwners = (remedy: string) => makeFileResult({ ...known, ...poolScores(facts, known.round, remedy) });
  if (leased === undefined) return byOwners('The model is not a built-in one: score your rows with its own code.');
  if (typeof table === 'string') return byOwners(table);

  const scores = scoreWeights(leased.model, leased.weights, readTestRows(table, leased), leased.encoding.outputs);
  const subject = scores === undefined ? 'The loss is not finite on' : 'The figures are those of';
  return makeFileResult({ ...known, scores, note: `${subject} the complete rows of ${table.name}.` });
}
