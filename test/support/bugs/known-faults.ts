/** The thirty known faults with the property that must find each, and the hunt and the check that look for them. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import market from '../../../examples/market.ts';
import { systems } from '../../../src/actors/systems.ts';
import { wholeExploration } from '../../../src/checker/exploration.ts';
import { ModelCheck } from '../../../src/checker/model-check.ts';
import { TrialRunner, trialEnd } from '../../../src/run/trial.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import type { Registry } from '../../../src/scenario/registry.ts';
import type { ResolvedScenario } from '../../../src/scenario/resolved.ts';

export const knownFaults = {
  P1: 'an escrow ends with its job, and what it did not pay is refunded',
  P2: 'a deposit leaves the balance of its challenger until the dispute ends',
  P3: 'a dispute ends, and its lease after it',
  P4: 'a review ends even if its sponsor is silent',
  P5: 'only the right party moves a job',
  P6: 'no move comes after its deadline, and no claim before it',
  P7: 'a challenger is the sponsor or an auditor of the lease',
  P8: 'a lease is slashed once at most, and within its stake',
  P9: 'a member can change its own settings',
  P10: 'no activity delays the decay of a reputation',
  P11: 'a deposit is its share of the pay, in tokens',
  P12: 'every call of a client is one that the ledger has',
  P13: 'the audit of the state examines every lock',
  P14: 'the catalogue lists every event that the ledger reports',
  P15: 'a worker trains only under a lease that has begun',
  P16: 'no person is charged beyond the privacy budget',
  B1: 'a ticket meets all 256 bits of its target',
  B2: 'the ledger accepts a ticket that was honestly solved',
  B3: 'the check of a segment finds a skipped step',
  B4: 'a challenge comes from a round of the beacon that opened after the commitment',
  B5: 'a block gives the same state on every node',
  B6: 'the target of tickets follows from heights and admissions alone',
  B7: 'an auditor is convicted only for confirming a wrong segment',
  B8: 'an audit draws its full number of different auditors',
  B9: 'a quorum does not depend on the order of its votes',
  B10: 'only its own leases change the speed of a worker',
  B11: 'a lease is paid once, and exactly by its steps',
  B12: 'a program uses no more gas than its limit',
  B13: 'a job moves only along its life cycle, and never from an end',
  B14: 'no member withdraws its stake before its time',
} as const;

export const knownFaultsFile = fileURLToPath(new URL('../../canaries/known-faults/known-faults.yaml', import.meta.url));

const runner = new TrialRunner();

export async function endOf(scenario: ResolvedScenario, registry: Registry) {
  const execution = await runner.execute(scenario, { registry, files: new Map(), quick: true });
  return { ...trialEnd(execution), summary: execution.summary };
}

/** One seed of the hunt. */
export async function runWith(planted: string, seed: number) {
  const loaded = await loadScenario({
    file: knownFaultsFile,
    overrides: [`knownFaults.planted=${planted}`],
    systems,
    seed,
  });
  assert(loaded.kind === 'loaded');
  const { scenario, registry } = loaded;
  return { scenario, registry, ...(await endOf(scenario, registry)) };
}

export function checkMarket(values: Partial<Parameters<typeof market.build>[0]>) {
  const model = market.build({ steps: 2, failures: 2, rules: 1, plant: 'none', ...values });
  const check = new ModelCheck(model, 'bfs', wholeExploration);
  while (!check.advance(100_000));
  if (check.crash !== null) throw check.crash.error;
  const broken = check.verdicts().find(({ kind, verdict }) => kind === 'always' && verdict === 'fails');
  return {
    outcome: check.outcome(),
    broken: broken?.property,
    path: broken?.path?.steps.map(({ action }) => model.actionText(action)),
  };
}
