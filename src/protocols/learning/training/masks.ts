/** Decides whether workers that hold their own data mask their updates, and says what other nodes then see of them. */
import * as Schema from 'effect/Schema';
import { Off, switchable } from '../../../authoring/protocols/schemas/quantities.ts';
import type { Exposure, TrainingNodes } from '../../../authoring/protocols/sections/exposure.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import { compressionOf } from '../compression-options.ts';
import { isAtSites, sumsSecurely, type PrivateOptions, type RawPrivateOptions } from '../private-training/options.ts';
import { RawSecureSumOptions, sumClientsMax } from '../secure-sum/options.ts';
import { flowerStrategyName, type RawFlowerOptions } from './flower.ts';
import { workersPerRound, type RawParticipationOptions } from './participation.ts';
import { countQuorum } from './rules.ts';
import { noisesMetrics, sharesMetrics } from './site-metrics.ts';
import { federatedRounds } from './site-options.ts';
import { siteNamesOf, type SiteDataShape } from './site-shape.ts';

/** `off` is kept as a value, so that a stored scenario does not get the default in its place. */
export const maskOptionFields = {
  secureAggregation: Schema.optionalKey(
    Schema.Union([switchable(RawSecureSumOptions, { word: 'protocol' }), Off]),
  ).annotateKey({
    description:
      'Aggregators see only sums of updates. For sites and enrolled rows, the default is { threshold: present } ' +
      'wherever the other keys allow masks.',
  }),
} as const;

type RawMaskOptions = Omit<RawFlowerOptions, keyof RawPrivateOptions> &
  RawPrivateOptions &
  RawParticipationOptions & {
    readonly quorum: number;
    readonly sites?: SiteDataShape;
    readonly trustedWorker?: string;
    readonly statistics?: string;
  };

/** Masks between all pairs cost the square of the workers, so larger rounds use masks between neighbours. */
const pairedWorkersMax = 64;

/** Whether each worker has data that no other node may see. */
const holdsOwnData = (raw: Pick<RawMaskOptions, 'dataset' | 'consent'>): boolean =>
  isAtSites(raw) || raw.consent?.rows === 'enrolled';

function whySelectionRulesOutMasks({ selection }: RawMaskOptions): string | undefined {
  if (selection?.by === 'oort') return "training.selection.by: oort needs each site's loss";
  const key = (['availability', 'devices'] as const).find((name) => selection?.[name] !== undefined);
  return key && `masks cannot follow training.selection.${key}`;
}

function whyCountRulesOutMasks(raw: RawMaskOptions, workers: number): string | undefined {
  const perRound = workersPerRound(raw, workers);
  const key = perRound === workers ? 'nodes.worker' : 'training.selection';
  if (perRound < 2) return `${key} gives a round only one site, and a masked sum needs two`;
  if (perRound > sumClientsMax) {
    return `${key} gives a round more sites than the ${groupDigits(sumClientsMax)} of a masked sum`;
  }
  return countQuorum(raw.quorum, perRound) < 2 ? 'training.quorum lets a round close with a single update' : undefined;
}

/**
 * The key with which masks would be refused, or would change the model, as a clause that continues "because". Undefined
 * if the keys allow masks.
 */
function whyNoMasks(raw: RawMaskOptions, workers: TrainingNodes): string | undefined {
  if (raw.secureAggregation === null) return 'training.secureAggregation is off';
  if (raw.aggregate !== 'mean') return 'the rule of training.aggregate compares single updates';
  if ([raw.preAggregate ?? []].flat().length > 0) return 'training.preAggregate works on single updates';
  if (raw.trustedWorker !== undefined) return 'training.trustedWorker names a single update';
  if (compressionOf(raw) !== null) return 'masks do not cancel under training.compression';
  // Under `privacy`, a strategy of Flower's gets only the aggregate anyway.
  const hasFlowerStrategy = flowerStrategyName(raw) !== undefined && raw.privacy === undefined;
  if (hasFlowerStrategy) return "Flower's training.strategy takes single updates";
  if (siteNamesOf(raw.sites).length > 0) return 'training.sites.asFeature gives each site weights of its own';
  const why = whySelectionRulesOutMasks(raw) ?? whyCountRulesOutMasks(raw, workers.count);
  return why ?? (workers.hasAttackers ? 'the attackers of wrap.worker work on single updates' : undefined);
}

/** Adds the default of `secureAggregation`. */
export function withDefaultMasks(section: ValueMap, { nodes, isWritten, isDeployed }: DefaultsInput): ValueMap {
  const raw = section as unknown as RawMaskOptions;
  if (!holdsOwnData(raw) || sumsSecurely(raw)) return section;

  // The attackers of a rehearsal must not take the masks from its deployment.
  const hasAttackers = isDeployed !== true && isWritten(['wrap', 'worker']);
  const count = nodes?.get('worker')?.length ?? 0;
  if (whyNoMasks(raw, { count, hasAttackers }) !== undefined) return section;

  const protocol = workersPerRound(raw, count) <= pairedWorkersMax ? 'secagg' : 'secagg+';
  const secureAggregation = Schema.decodeUnknownSync(RawSecureSumOptions)({ protocol, threshold: 'present' });
  return { ...section, secureAggregation };
}

/** What a site sends beside its masked updates, as the end of a sentence. */
function describeFigures(raw: RawMaskOptions): string {
  if (!isAtSites(raw)) return '';
  if (noisesMetrics(raw)) return ", and each site's noised score (training.siteMetrics)";
  return sharesMetrics(raw) ? ", and each site's metrics and counts (training.siteMetrics)" : '';
}

/** `seers` names the nodes that get the updates. */
function describeUnmasked({ privacy }: RawMaskOptions, reason: string, seers: string): string {
  const noise = privacy === undefined || privacy.mock === true ? '' : ', with its noise';
  return `Updates are not masked, because ${reason}: ${seers} see each site's own update${noise}.`;
}

/** What aggregators see in federated rounds. */
export const roundsExposure: Exposure = {
  role: federatedRounds.role,
  describe(section, { secureAggregation }: PrivateOptions, workers) {
    const raw = section as unknown as RawMaskOptions;
    if (!holdsOwnData(raw)) return undefined;
    if (secureAggregation !== undefined) {
      const subject = raw.statistics === undefined ? 'Updates' : 'Statistics';
      const sums = `sums over at least ${secureAggregation.threshold} sites`;
      return `${subject} are masked: aggregators see only ${sums}${describeFigures(raw)}.`;
    }
    // Masks are wanted and yet not prepared only for a very large model.
    const reason = sumsSecurely(raw)
      ? 'training.model or training.trainer is too large for masks'
      : whyNoMasks(raw, workers);
    return describeUnmasked(raw, reason ?? 'the training began without training.secureAggregation', 'aggregators');
  },
};

/** What other nodes see in a way of training that has no masks. `reason` continues "because". */
export const makeUnmaskedExposure = (role: string, reason: string): Exposure => ({
  role,
  describe(section) {
    const raw = section as unknown as RawMaskOptions;
    return holdsOwnData(raw) ? describeUnmasked(raw, reason, 'other nodes') : undefined;
  },
});
