/**
 * The cases of S. Bano et al., "Twins: BFT Systems Made Robust" (OPODIS 2021), for the role `validator`: three honest
 * validators and two copies of a fourth. Each of the first views has a leader, and a partition of the five into one or
 * two groups.
 */
import { runScenario, type ScenarioRun } from '../../../src/testing/run-scenario.ts';

/**
 * `leader` 3 is the twin, whose copies both lead. `groups` is 0 or 1 for the honest validators and then for the two
 * copies.
 */
export type TwinView = { readonly leader: number; readonly groups: readonly number[] };
export type TwinCase = readonly TwinView[];

const honest = [0, 1, 2];
const idOf = (index: number): string => `validator-0${index}`;

/** 4 leaders and 16 partitions. The first validator is in group 0. */
export const twinViews: readonly TwinView[] = Array.from({ length: 64 }, (_, bits) => ({
  leader: bits >> 4,
  groups: [0, ...[0, 1, 2, 3].map((bit) => (bits >> bit) & 1)],
}));

const renamings = [
  [0, 1, 2],
  [0, 2, 1],
  [1, 0, 2],
  [1, 2, 0],
  [2, 0, 1],
  [2, 1, 0],
].flatMap((order) => [
  [...order, 3, 4],
  [...order, 4, 3],
]);

function textOf(views: TwinCase, order: readonly number[]): string {
  return views
    .map(({ leader, groups }) => {
      const renamed = order.map((old) => groups[old]! ^ groups[order[0]!]!);
      return `${leader === 3 ? 3 : order.indexOf(leader)}:${renamed.join('')}`;
    })
    .join(' ');
}

export const twinCaseText = (views: TwinCase): string => textOf(views, renamings[0]!);

/** One of all cases that differ only in the names of the honest validators, or of the copies. */
export function twinCases(length: number): TwinCase[] {
  let cases: TwinCase[] = [[]];
  for (let view = 0; view < length; view += 1) {
    cases = cases.flatMap((before) => twinViews.map((one) => [...before, one]));
  }
  return cases.filter((views) => renamings.every((order) => twinCaseText(views) <= textOf(views, order)));
}

const ofAView = [
  'BlockProposed vote=notarize',
  ...['notarize', 'nullify', 'finalize'].flatMap((vote) => [`VoteCast vote=${vote}`, `Certified vote=${vote}`]),
];

/**
 * Honest validators of two groups lose the first of each message of the view. So a view without a quorum ends by
 * repetition.
 */
function lossesOf({ groups }: TwinView, view: number): object[] {
  const links = honest.flatMap((from) =>
    honest.filter((to) => groups[from] !== groups[to]).map((to) => `${idOf(from)}#0>${idOf(to)}`),
  );
  const frames = links.flatMap((link) => ofAView.map((message) => `${link} ${message} epoch=0 view=${view} /0`));
  return frames.map((identity, index) => ({ id: `lost-${view}-${index}`, frame: { identity, verdict: 'drop' } }));
}

/** `twinStake` is against 10,000 of each honest validator. */
export function runTwinCase(views: TwinCase, seed: number, twinStake: number = 10_000): Promise<ScenarioRun> {
  const sidesOf = ({ groups }: TwinView) =>
    [3, 4].map((copy) => honest.filter((one) => groups[one] === groups[copy]).map(idOf));
  return runScenario(
    {
      name: 'twin-case',
      nodes: { validator: 4 },
      ledger: { stake: 10_000, stakes: { [idOf(3)]: twinStake }, leaders: views.map(({ leader }) => idOf(leader)) },
      simplex: { delta: '10ms', emptyBlockAfter: '60ms' },
      network: { latency: { uniform: { min: '1ms', max: '3ms' } } },
      disk: { save: '1ms' },
      wrap: { validator: { ids: [idOf(3)], as: 'validator-twins', sides: [[], []], sidesByView: views.map(sidesOf) } },
      faults: views.flatMap((view, index) => lossesOf(view, index + 1)),
      limits: { virtualTime: `${200 * views.length + 250}ms` },
      expect: [
        { sometimes: 'block-finalized' },
        { eventually: 'every validator finalizes a block within f + 2 views of the last fault' },
      ],
    },
    { seed, records: ['double-vote-found', 'certificate-accepted'] },
  );
}
