/** Runs the shipped marketplace with other settings, on a seed drawn at random that every failure names. */
import { onTestFailed } from 'vitest';
import type { Observation } from '../../../src/kernel/properties.ts';
import { book, noProfits, statementsOf } from '../../../src/protocols/market/economy/profits.ts';
import { randomInt } from '../../support/random.ts';
import { verdictOf } from '../../support/simulations/shipped-scenarios.ts';

const promises = [
  'every honest worker is paid',
  'profit accounts agree with the balances',
  'every job has ended when the run ends',
];

/**
 * `strategies` replace those of the scenario. Only broken properties count as findings, since a small run may not
 * exercise them all.
 */
export async function trade(
  strategies: object,
  settings: readonly string[] = [],
  how: { readonly pure?: boolean } = {},
) {
  const seed = randomInt(1, 1 << 30);
  const set = [
    // The tests of later rules name them.
    'ledger.market.rules=1',
    'market.jobs=12',
    'marketplace.workers=3',
    'marketplace.auditors=3',
    'marketplace.speedSpread=0%',
    'market.tactics.cautious=false',
    'market.tactics.patient=false',
    'ledger.market.auditRateBps=10000',
    `market.strategies=${JSON.stringify(strategies)}`,
    `expect=${JSON.stringify([...promises.map((always) => ({ always })), { sometimes: 'market-closed' }])}`,
    ...settings,
  ];
  onTestFailed(
    () => void console.error(`orrery run marketplace --seed ${seed} ${set.map((one) => `--set '${one}'`).join(' ')}`),
  );
  const [observations, profits] = [[] as Observation[], noProfits()];
  const onObservation = (observation: Observation): void => {
    observations.push(observation);
    book(profits, observation.kind, observation.data);
  };
  const verdict = await verdictOf('scenarios/marketplace.yaml', seed, 'trained', { set, onObservation, ...how });
  const statements = statementsOf(profits);
  const of = (kind: string) => observations.filter((one) => one.kind === kind).map(({ data }) => data);
  return {
    verdict,
    of,
    statements,
    broken: verdict.findings
      .filter((finding) => finding.class !== 'vacuous')
      .map(({ property, message }) => `${property}: ${message}`),
    results: of('market-closed')[0]!,
    /** The statement of the last participant of a side, which is where strategies go. */
    last: (side: string) => statements.findLast((one) => one.side === side)!,
    outcomes: of('lease-ended').map(({ outcome }) => outcome),
  };
}
