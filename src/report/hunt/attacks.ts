/** Which attacks on learning a hunt of either kind has tried, and which it has not. */
import {
  compareWorstValues,
  findUnusedRule,
  type AttackCounts,
  type Evidence,
  type WorstValue,
} from '../../analysis/results/evidence.ts';
import { describeUnusedRule } from '../../analysis/results/merge-words.ts';
import { compareText } from '../../kernel/ids.ts';
import { listLadders } from '../../scenario/faults/attack-ladder.ts';
import { systemsOnDemand } from '../../scenario/systems-on-demand.ts';
import type { SourceNode } from '../../scenario/text/source.ts';
import { amount, type DigestFact, type DigestTable } from './digest.ts';

/** The lines on the attacks of a scenario, whose file is `root`. */
export function listAttackFacts(evidence: Evidence, root: SourceNode): DigestFact[] {
  return [...warnOfUnusedRule(evidence), ...listTriedAttacks(evidence, root)];
}

/** Neither a find nor a clean hunt may be put down to a rule that never ran. */
function warnOfUnusedRule(evidence: Evidence): DigestFact[] {
  const rule = findUnusedRule(evidence);
  if (rule === undefined) return [];
  const warning = `${describeUnusedRule(rule)} in any attacked run, so this hunt says nothing about that rule`;
  return [{ label: 'warning', parts: [warning], isList: true, isWhole: true, isShownBesideFailures: true }];
}

function listTriedAttacks({ attacks = [] }: Evidence, root: SourceNode): DigestFact[] {
  if (attacks.length === 0) return [];
  const offered = new Set(
    listLadders(root, { systems: systemsOnDemand }).flatMap((rungs) => rungs.map(({ as }) => as)),
  );
  if (offered.size === 0) {
    const tried = `only ${attacks.map(({ worst }) => worst).join(' beside ')} was tried`;
    return [
      { label: 'attacks', parts: [`${tried}; write \`as: any\` or a list under \`wrap\` to try others`], isList: true },
    ];
  }

  const untried = [...offered].filter((name) => attacks.every((attack) => attack.name !== name));
  const measures = listMeasures(attacks);
  const facts = [
    { label: 'attacks', parts: sortByHarm(attacks).map((attack) => describeCounts(attack, measures)), isList: true },
    {
      label: 'not tried',
      parts: untried.length === 0 ? [] : [`${untried.join(', ')} (too few runs, or not usable here)`],
    },
  ];
  return facts.filter(({ parts }) => parts.length > 0).map((fact) => ({ ...fact, isShownBesideFailures: true }));
}

/** The table of the page. */
export function tabulateAttacks({ attacks = [] }: Evidence): DigestTable {
  const measures = listMeasures(attacks);
  return {
    title: 'Attacks, the most harmful first',
    columns: ['attack', 'runs', 'failed runs', ...measures.flatMap((measure) => [measure, 'in a run of'])],
    rows: sortByHarm(attacks).map((one) => [
      one.name,
      one.runs,
      one.failedRuns,
      ...measures.flatMap((measure) => {
        const worst = findWorstValue(one, measure);
        return [worst?.value?.toFixed(3) ?? '', worst?.attack ?? ''];
      }),
    ]),
  };
}

/** The measures that the scenario bounds. If it bounds none, or the runs were stored without them, accuracy stands in. */
function listWorstValues({ bounded, qualityMin, worst }: AttackCounts): readonly WorstValue[] {
  const value = qualityMin !== undefined && { value: qualityMin };
  return bounded ?? [{ measure: 'accuracy', worse: 'lower', missedRuns: 0, ...value, attack: worst }];
}

/** `lowest accuracy` */
const nameValue = ({ measure, worse }: WorstValue): string => `${worse === 'lower' ? 'lowest' : 'highest'} ${measure}`;

function findWorstValue(attack: AttackCounts, name: string): WorstValue | undefined {
  return listWorstValues(attack).find((value) => nameValue(value) === name);
}

/** The names of the values that rank the attacks: first those whose bounds were missed, in the scenario's order. */
function listMeasures(attacks: readonly AttackCounts[]): string[] {
  const values = attacks.flatMap(listWorstValues);
  const missed = new Set(values.filter(({ missedRuns }) => missedRuns > 0).map(nameValue));
  return [...new Set(values.map(nameValue))].sort((a, b) => Number(missed.has(b)) - Number(missed.has(a)));
}

function sortByHarm(attacks: readonly AttackCounts[]): AttackCounts[] {
  const measures = listMeasures(attacks);
  const compareValues = (a: AttackCounts, b: AttackCounts): number =>
    measures.reduce((order, name) => order || compareWorstValues(findWorstValue(a, name), findWorstValue(b, name)), 0);
  return attacks.toSorted(
    (a, b) => Math.sign(b.failedRuns) - Math.sign(a.failedRuns) || compareValues(a, b) || compareText(a.name, b.name),
  );
}

/** `ipm: 2 of 3 runs failed; lowest accuracy 0.100 (ipm with factor 8)` */
function describeCounts(attack: AttackCounts, measures: readonly string[]): string {
  const { name, runs, failedRuns } = attack;
  const values = measures.flatMap((measure) => {
    const worst = findWorstValue(attack, measure);
    if (worst?.value === undefined) return [];
    return [`${measure} ${worst.value.toFixed(3)}${worst.attack === name ? '' : ` (${worst.attack})`}`];
  });
  return [`${name}: ${failedRuns} of ${amount(runs, 'run')} failed`, ...values].join('; ');
}
