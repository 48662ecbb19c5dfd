/**
 * What federated rounds can do in the world `direct`.
 *
 * That world runs the roles themselves, so every key takes effect unless it is refused here. A key belongs here if its
 * effect depends on how long something takes, or on a message that arrives late or not at all.
 */
import * as Schema from 'effect/Schema';
import { backdoor } from '../../actors/learning/adversaries/backdoor.ts';
import { forgingAdversaries } from '../../actors/learning/adversaries/forged-trainings.ts';
import { labelFlip } from '../../actors/learning/adversaries/label-flip.ts';
import { staleReplay } from '../../actors/learning/adversaries/stale-replay.ts';
import { learning } from '../../actors/learning/system.ts';
import type { SectionDefinition } from '../../authoring/protocols/define.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { dimensions, writeQuantity } from '../../kernel/text/units.ts';
import { membershipSection } from '../../protocols/learning/membership/options.ts';
import { committeeSection } from '../../protocols/learning/round-commit/options.ts';
import { finishedEarly, trainingFinished, trainingStopped } from '../../protocols/learning/training/invariants.ts';
import { trainingSection } from '../../protocols/learning/training/options.ts';
import { everySiteServed } from '../../protocols/learning/training/site-delivery.ts';
import { assumedBitsPerSecond } from '../../protocols/learning/training/timeouts.ts';
import { lieCounted, workersSelected } from '../../protocols/learning/work-sharing/invariants.ts';
import type { DirectRefusal, DirectRounds } from '../../scenario/services.ts';

type Sections = Readonly<Record<string, ValueMap>>;
type IsWritten = (path: readonly string[]) => boolean;

const noTime = 'the world direct has no time';

/** The time-outs and periods of each section. They may keep their defaults, or be `off`. */
const timedKeys: ReadonlyMap<SectionDefinition, readonly string[]> = new Map([
  [
    trainingSection,
    [
      'roundTimeout',
      'joinTimeout',
      'heartbeatEvery',
      'suspectAt',
      'deviationMin',
      'followEvery',
      'retryAfter',
      'resendAfter',
      'secureAggregation.stepTimeout',
    ],
  ],
  [committeeSection, ['electionTimeout', 'heartbeatEvery']],
  [membershipSection, ['announceEvery', 'presenceTimeout', 'exchangeEvery', 'retryAfter']],
]);

/** The keys that may only be left out, each with the reason. */
const refusedKeys: Readonly<Record<string, string>> = {
  'training.selection.availability': noTime,
  'training.selection.devices': 'the world direct has no devices',
  'training.consent.retention': noTime,
  'client.stopAfterRound': 'the request to stop races with the next round, and the world direct has no time',
  'worker.leaveAfterRound': 'in the world direct no node leaves',
};

/** The value at a path; null where it is left out or `off`. */
function valueAt(values: Value, path: readonly string[]): Value {
  return path.reduce((value, key) => (value as ValueMap | null)?.[key] ?? null, values);
}

function refuseTimeouts(sections: Sections): DirectRefusal[] {
  return [...timedKeys].flatMap(([{ key: section, schema }, keys]) => {
    // The options of secure aggregation have their defaults only when it is on.
    const words = section === trainingSection.key ? { secureAggregation: { protocol: 'secagg' } } : {};
    const defaults = Schema.decodeUnknownSync(schema)(words) as ValueMap;
    return keys.flatMap((key) => {
      const path = key.split('.');
      const value = valueAt(sections[section]!, path);
      const usual = Number(valueAt(defaults, path));
      if (value === null || value === usual) return [];
      const text = key === 'suspectAt' ? String(usual) : writeQuantity(usual, dimensions.duration);
      return [{ path: [section, ...path], because: noTime, remedy: `set it to its default, ${text}` }];
    });
  });
}

/** These keys only stretch time-outs. A training of sites has both by default. */
function refuseStretching({ dataset, bandwidth, stretched }: ValueMap, isWritten: IsWritten): DirectRefusal[] {
  const refuse = (key: string): DirectRefusal[] => [
    { path: ['training', key], because: `${noTime}, and so no time-outs to stretch`, remedy: `remove ${key}` },
  ];
  if (bandwidth !== undefined && bandwidth !== assumedBitsPerSecond) return refuse('bandwidth');
  if (dataset === 'sites' || stretched === undefined) return [];
  // Either key brings a default for the other one.
  return refuse(isWritten(['training', 'stretched']) ? 'stretched' : 'bandwidth');
}

function refuseOort(training: ValueMap): DirectRefusal[] {
  const { by, stragglerPenalty } = (training['selection'] ?? {}) as ValueMap;
  if (by !== 'oort' || stragglerPenalty === 0) return [];
  const because = `Oort penalises slow workers, and ${noTime}`;
  return [{ path: ['training', 'selection', 'by'], because, remedy: 'set training.selection.stragglerPenalty to 0' }];
}

function refuseHeartbeats({ resting }: ValueMap): DirectRefusal[] {
  if (resting !== 'heartbeats') return [];
  return [{ path: ['training', 'resting'], because: `${noTime}, and so no heartbeats`, remedy: 'remove resting' }];
}

function listRefusals(sections: Sections, isWritten: IsWritten): DirectRefusal[] {
  const training = sections[trainingSection.key]!;
  const keyRefusals = Object.entries(refusedKeys).flatMap(([key, because]) => {
    const path = key.split('.');
    return valueAt(sections, path) === null ? [] : [{ path, because, remedy: `remove ${path.at(-1)}` }];
  });
  const trainingRefusals = [refuseStretching(training, isWritten), refuseOort(training), refuseHeartbeats(training)];
  return [...refuseTimeouts(sections), ...trainingRefusals.flat(), ...keyRefusals];
}

/**
 * The observations that follow from the rounds alone. The number of all others depends on elections, periods, repeated
 * messages or time-outs. Even `round-evaluated` does, because the simulator skips an evaluation while another one runs.
 */
const countableKinds = [
  'budget-charged',
  'client-finished',
  'client-started',
  'client-trained',
  'clip-adapted',
  'failure-hidden',
  'figures-refused',
  'metric-missing',
  'model-received',
  'release-refused',
  'round-closed',
  'round-merging',
  'round-opened',
  'round-proposed',
  'round-skipped',
  'rows-opened',
  'shard-stored',
  'share-empty',
  'shares-revealed',
  'site-compared',
  'site-evaluated',
  'site-left',
  'site-too-small',
  'sum-unmasked',
  'task-failed',
  'training-finished',
  'training-started',
  'training-stopped',
  'update-compressed',
  'update-counted',
  'update-masked',
  'update-refused',
  'update-sent',
  'weight-limited',
  'worker-state-kept',
  'worker-state-undone',
  'workers-selected',
];

const nameOf = ({ name }: { readonly name: string }): string => name;

/** The system `learning` in the world `direct`. */
export const directRounds: DirectRounds = {
  roles: learning.roles.map(nameOf),
  adversaries: [...forgingAdversaries, staleReplay, labelFlip, backdoor].map(nameOf),
  phrases: [trainingFinished, finishedEarly, trainingStopped, everySiteServed, workersSelected, lieCounted].map(nameOf),
  countableKinds,
  // A site logs the SHA-256 of each update that it releases.
  statesHashesOfUpdates: (sections) => sections[trainingSection.key]!['dataset'] === 'sites',
  listRefusals,
};
