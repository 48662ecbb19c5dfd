/** Decides whether workers that hold their own data mask their updates, if the scenario does not say so itself. */
import * as Schema from 'effect/Schema';
import { Off, switchable } from '../../../authoring/protocols/schemas/quantities.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { groupDigits } from '../../../kernel/text/plain-words.ts';
import { compressionOf } from '../compression-options.ts';
import { isAtSites, sumsSecurely, type RawPrivateOptions } from '../private-training/options.ts';
import { RawSecureSumOptions, sumClientsMax } from '../secure-sum/options.ts';
import { flowerStrategyName, type RawFlowerOptions } from './flower.ts';
import { workersPerRound, type RawParticipationOptions } from './participation.ts';
import { countQuorum } from './rules.ts';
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

export type RawMaskOptions = Omit<RawFlowerOptions, keyof RawPrivateOptions> &
  RawPrivateOptions &
  RawParticipationOptions & {
    readonly quorum: number;
    readonly sites?: SiteDataShape;
    readonly trustedWorker?: string;
  };

/** The workers of a scenario. */
export interface Workers {
  readonly count: number;
  /** Whether a run makes some of them attackers. */
  readonly hasAttackers: boolean;
}

/** Masks between all pairs cost the square of the workers, so larger rounds use masks between neighbours. */
const pairedWorkersMax = 64;

/** Whether each worker has data that no other node may see. */
export const holdsOwnData = (raw: Pick<RawMaskOptions, 'dataset' | 'consent'>): boolean =>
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
export function whyNoMasks(raw: RawMaskOptions, workers: Workers): string | undefined {
  if (raw.secureAggregation === null) return 'training.secureAggregation is off';
  if (raw.aggregate !== 'mean') return 'the rule of training.aggregate compares single updates';
  if ([raw.preAggregate ?? []].flat().length > 0) return 'training.preAggregate works on single updates';
  if (raw.trustedWorker !== undefined) return 'training.trustedWorker names a single update';
  if (compressionOf(raw) !== null) return 'masks do not cancel under training.compression';
  if (flowerStrategyName(raw) !== undefined) return "Flower's training.strategy takes single updates";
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
