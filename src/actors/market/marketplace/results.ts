/** What a marketplace reports when its last job has ended, as measures for expectations and studies. */
import type { Measure } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { wholeBps } from '../../../protocols/chain/ledger/amounts.ts';
import { deterrenceOf } from '../../../protocols/market/economy/deterrence.ts';
import { perHead, statementsOf, type Statement } from '../../../protocols/market/economy/profits.ts';
import { sides } from '../../../protocols/market/economy/sides.ts';
import { strategiesOf, type Side, type Strategy } from '../../../protocols/market/economy/strategies.ts';
import { jobCountOf } from '../../../protocols/market/economy/workload.ts';
import { dealerResultsOf } from './dealing.ts';
import type { Market, Trader, MarketSetup } from './floor.ts';

const profitName = (side: Side, strategy: string): string => `profit-${strategy}-${side}`;
const lastProfitName = (side: Side): string => `profit-of-last-${side}`;
const totalOf = (statements: readonly Statement[]): number => statements.reduce((sum, { profit }) => sum + profit, 0);

const measure = (name: string, unit: string, about: string, bounds?: Measure['bounds']): Measure => ({
  name,
  unit,
  about,
  kind: 'market-closed',
  field: name,
  isFinal: true,
  ...(bounds && { bounds }),
});

export const marketplaceMeasures: readonly Measure[] = [
  ...sides.flatMap((side) =>
    ['honest', ...Object.keys(strategiesOf[side])].map((strategy) =>
      measure(
        profitName(side, strategy),
        'tokens',
        `The mean profit of a marketplace's ${side}s of the strategy ${strategy}.`,
      ),
    ),
  ),
  ...sides.map((side) =>
    measure(
      lastProfitName(side),
      'tokens',
      `The profit of a marketplace's last ${side}, which is the first to get a strategy.`,
    ),
  ),
  measure('profit-of-honest', 'tokens', "The sum of the profits of a marketplace's honest participants."),
  measure('profit-of-deviants', 'tokens', 'The sum of the profits of all its other participants.'),
  measure(
    'gain-of-deviants',
    'tokens',
    'That sum, less the mean profit of an honest participant of its side for each.',
  ),
  measure(
    'cheating-bound',
    'times the pay',
    'What the best cheat gains on a lease by the check of the configuration, under its assumptions. The check refuses 0 and more.',
  ),
  measure(
    'cheating-predicted',
    'times the pay',
    "The same figure for the marketplace's true cost of work and its true auditors.",
  ),
  measure('jobs-settled', 'jobs', 'The jobs of a marketplace that were done to their last step.', { min: 0 }),
  measure('jobs-unsettled', 'jobs', 'Its jobs that expired, failed or were refused.', { min: 0 }),
  measure('false-leases-paid', 'leases', 'The leases with false work that a marketplace paid.', { min: 0 }),
  measure('jobs-spoiled', 'jobs', 'Its jobs that ended with false work in their model.', { min: 0 }),
  measure('jobs-saved', 'jobs', 'Its jobs in which false work was paid, and then undone.', { min: 0 }),
  measure('steps-redone', 'steps', 'The paid steps that convictions have undone.', { min: 0 }),
  measure('dealer-blocks', '%', "The share of a marketplace's blocks that the self-dealer proposed.", {
    min: 0,
    max: 100,
  }),
  measure('dealer-income', 'tokens a block', 'Their rewards and fees, over all blocks of the run.', { min: 0 }),
  measure(
    'dealer-profit',
    'tokens a block',
    "That income, with the profits of the dealer's sponsor, worker and auditors.",
  ),
  measure('market-blocks', 'blocks', 'The height at which the last job of a marketplace ended.', { min: 0 }),
];

function predictedAdvantage(
  { workload: { cost, price }, parameters }: MarketSetup,
  participants: readonly Trader[],
): number {
  const auditors = participants.filter(({ side }) => side === 'auditor');
  const countOf = (...strategies: Strategy[]): number =>
    auditors.filter(({ strategy }) => strategies.includes(strategy)).length;
  return deterrenceOf({
    ...parameters,
    assumedCostBps: Math.round((wholeBps * cost) / price),
    assumedColludingBps: Math.round((wholeBps * countOf('colluding', 'lazy-verifier')) / auditors.length),
    assumedWithholders: Math.min(1, countOf('colluding')),
  }).shortcut.advantage;
}

export function resultsOf({
  setting,
  participants,
  ledger: {
    header: { height },
  },
  profits,
  ends,
}: Market): ValueMap {
  const statements = statementsOf({ ...profits, height });
  const settled = ends['settled'] ?? 0;
  return {
    ...Object.fromEntries(
      perHead(statements).map(({ side, strategy, profit }) => [profitName(side, strategy), profit]),
    ),
    'profit-of-honest': totalOf(statements.filter(({ strategy }) => strategy === 'honest')),
    'profit-of-deviants': totalOf(statements.filter(({ strategy }) => strategy !== 'honest')),
    'cheating-bound': deterrenceOf(setting.parameters).shortcut.advantage,
    'cheating-predicted': predictedAdvantage(setting, participants),
    'jobs-settled': settled,
    'jobs-unsettled': jobCountOf(setting.workload) + (setting.options.dealerJobs ?? 0) - settled,
    'false-leases-paid': ends['false'] ?? 0,
    'market-blocks': height,
  };
}

/**
 * How much more the deviants earned, in total, than the mean honest participant on their side. Undefined if a deviant
 * has no honest participant on its side.
 */
function gainOfDeviants(statements: readonly Statement[]): number | undefined {
  const honest = perHead(statements).filter(({ strategy }) => strategy === 'honest');
  let gain = 0;
  for (const { side, profit } of statements.filter(({ strategy }) => strategy !== 'honest')) {
    const peer = honest.find((mean) => mean.side === side);
    if (peer === undefined) return undefined;
    gain += profit - peer.profit;
  }
  return gain;
}

/** The further results that a market states when it closes. */
export function closingResultsOf(market: Market): ValueMap {
  const { profits, participants } = market;
  const statements = statementsOf(profits);
  const gain = gainOfDeviants(statements);
  const lastProfits = sides.map((side) => {
    const { name } = participants.findLast((one) => one.side === side)!;
    return [lastProfitName(side), statements.find((one) => one.name === name)!.profit];
  });
  return {
    ...Object.fromEntries(lastProfits),
    ...(gain !== undefined && { 'gain-of-deviants': gain }),
    'jobs-spoiled': profits.spoiltJobs,
    'jobs-saved': profits.savedJobs,
    'steps-redone': profits.redoneSteps,
    ...dealerResultsOf(market),
  };
}
