/** Finds what the run that a private training resumes has cost, from the files of that run. */
import * as Schema from 'effect/Schema';
import type { PrepareInput } from '../../../authoring/protocols/define.ts';
import { parseJson } from '../../../kernel/values/plain-values.ts';
import { isWithin } from '../../personal-data/budget.ts';
import type { EarlierAccount } from '../private-training/earlier-account.ts';
import { chargeOf, isAtSites, maySharePersons, type RawPrivateOptions } from '../private-training/options.ts';
import { isAccounted, isNoised, RecordedTerms, type PrivateTerms } from '../private-training/terms.ts';
import { parseCheckpointFile, type PaidRounds } from './checkpoint-file.ts';
import {
  hasOtherTable,
  provenanceMetadataKeys,
  readMetadata,
  resumePathsIn,
  type SectionProvenance,
} from './provenance.ts';

type RawOptions = RawPrivateOptions & {
  readonly resume?: string;
  readonly dataset?: string;
  readonly person?: string | number;
};

/** The terms of a model that one run has trained with real noise, and whose own earlier rounds are accounted for. */
function readTerms(text: string | undefined): PrivateTerms | undefined {
  const recorded = parseJson(text);
  if (!Schema.is(Schema.Tuple([RecordedTerms]))(recorded)) return undefined;
  const [terms] = recorded;
  return terms !== null && isNoised(terms) && !terms.privacy.mock && isAccounted(terms) ? terms : undefined;
}

const hasSamePersons = ({ consent, person }: RawOptions, paid: PaidRounds): boolean =>
  (consent?.rowsPerPerson ?? 1) === (paid.rowsPerPerson ?? 1) && person?.toString() === paid.person;

/** Whether both trainings protect the same unit by the same mechanism, so that their costs can be added. */
function isAlike(raw: RawOptions, terms: PrivateTerms, paid: PaidRounds | undefined): boolean {
  return (
    raw.privacy?.mechanism === terms.privacy.mechanism &&
    isAtSites(raw) === (terms.isAtSites === true) &&
    (raw.consent?.rows === 'enrolled') === terms.isEnrolled &&
    (raw.consent?.tables !== undefined) === (terms.hasTables === true) &&
    (paid === undefined || hasSamePersons(raw, paid)) &&
    (raw.privacy.mechanism === 'dp-sgd' || maySharePersons(raw) === terms.sharesPersons)
  );
}

/** The artifact of an earlier version counts the rounds that a worker paid twice, which its checkpoint does not. */
function readRoundsOfArtifact(file: Uint8Array | undefined): number {
  const document = parseJson(file && new TextDecoder().decode(file));
  return Schema.is(Schema.Struct({ rounds: Schema.Int }))(document) ? document.rounds : 0;
}

/** Undefined if the training resumes nothing or adds no noise, and if the cost of the earlier rounds is unknown. */
export function findEarlierAccount(
  raw: RawOptions,
  files: PrepareInput['files'],
  provenance: SectionProvenance | undefined,
): EarlierAccount | undefined {
  if (raw.resume === undefined || raw.privacy === undefined || raw.privacy.mock === true) return undefined;
  const paths = resumePathsIn(raw.resume);
  const file = files.get(paths.checkpoint);
  const read = file && parseCheckpointFile(file);
  if (typeof read !== 'object') return undefined;

  const { round, paid } = read.checkpoint;
  const metadata = readMetadata(read.modelFile) ?? {};
  const terms = readTerms(metadata[provenanceMetadataKeys.privacy]);
  if (terms === undefined || !isAlike(raw, terms, paid)) return undefined;
  // Up to 0.5.0, each row of a table counted as a person. A table that is split by its persons now has other units.
  if (paid === undefined && !isAtSites(raw) && hasOtherTable(provenance)) return undefined;

  const { privacy, origin } = terms;
  const { samplingRate, noiseMultiplier, steps } = privacy;
  const rounds = round - origin.earlierRounds;
  const paidRounds = paid?.rounds ?? Math.max(rounds, readRoundsOfArtifact(files.get(paths.artifact)));
  // No worker pays more than the budget. So it was in only some of the rounds, and nothing says in how many.
  if (paid === undefined && !isWithin([chargeOf({ ...privacy, steps: steps * paidRounds })], privacy)) return undefined;

  const before = origin.earlier;
  const wasLive = paid !== undefined && !(provenanceMetadataKeys.notPrivate in metadata);
  return {
    periods: [...(before?.periods ?? []), { samplingRate, noiseMultiplier, steps, rounds, paidRounds }],
    colluders: Math.min(privacy.colluders, before?.colluders ?? Infinity),
    isByPerson: paid?.isByPerson === true && before?.isByPerson !== false,
    isCounted: paid !== undefined && before?.isCounted !== false,
    isPrivate: wasLive && terms.isAtSites === true && before?.isPrivate !== false,
  };
}
