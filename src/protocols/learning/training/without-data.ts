/** Attackers that hold no data (`holdsData: false` under `wrap`): the data are dealt among the other workers. */
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';

/** What a prepared section has if some workers hold no data. */
export interface WithoutDataOptions {
  readonly withoutData?: readonly NodeId[];
}

/** Why every worker of this decoded section must hold data; undefined if attackers may hold none. */
export function whyAllHoldData(section: ValueMap): string | undefined {
  if (section['model'] === 'bowl') return 'the quadratic model has no data to deal';
  if (section['dataset'] === 'sites') return 'sites bring their own data';
  const { partition } = section;
  if (partition === 'column' || partition === 'files') {
    return `under partition: ${partition}, the data name their workers`;
  }
  const protection = ['privacy', 'consent', 'secureAggregation'].find((key) => (section[key] ?? null) !== null);
  return protection && `under training.${protection}, a worker takes part only with rows in its vault`;
}

/** Lists the workers that hold no data. Throws `SectionRefused` if no other worker is left. */
export function prepareWithoutData({ withoutData = [], counts }: PrepareInput): WithoutDataOptions {
  if (withoutData.length === 0) return {};
  if (withoutData.length < (counts['worker'] ?? 0)) return { withoutData };
  throw new SectionRefused('no worker is left to hold the data: wrap fewer workers with holdsData: false', []);
}
