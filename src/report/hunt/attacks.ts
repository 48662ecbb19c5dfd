/** Which attacks on learning a hunt of either kind has tried, and which it has not. */
import type { AttackCounts, Evidence } from '../../analysis/results/evidence.ts';
import { compareText } from '../../kernel/ids.ts';
import { listLadders } from '../../scenario/faults/attack-ladder.ts';
import { systemsOnDemand } from '../../scenario/systems-on-demand.ts';
import type { SourceNode } from '../../scenario/text/source.ts';
import { amount, type DigestFact, type DigestTable } from './digest.ts';

/** The lines on the attacks of a scenario, whose file is `root`. */
export function listAttackFacts({ attacks = [] }: Evidence, root: SourceNode): DigestFact[] {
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
  const facts = [
    { label: 'attacks', parts: sortByHarm(attacks).map(describeCounts), isList: true },
    {
      label: 'not tried',
      parts: untried.length === 0 ? [] : [`${untried.join(', ')} (too few runs, or not usable here)`],
    },
  ];
  return facts.filter(({ parts }) => parts.length > 0).map((fact) => ({ ...fact, isShownBesideFailures: true }));
}

/** The table of the page. */
export function tabulateAttacks({ attacks = [] }: Evidence): DigestTable {
  return {
    title: 'Attacks, the most harmful first',
    columns: ['attack', 'runs', 'failed runs', 'lowest accuracy', 'in a run of'],
    rows: sortByHarm(attacks).map((one) => [
      one.name,
      one.runs,
      one.failedRuns,
      one.qualityMin?.toFixed(3) ?? '',
      one.worst,
    ]),
  };
}

function sortByHarm(attacks: readonly AttackCounts[]): AttackCounts[] {
  return attacks.toSorted(
    (a, b) =>
      Math.sign(b.failedRuns) - Math.sign(a.failedRuns) ||
      (a.qualityMin ?? 1) - (b.qualityMin ?? 1) ||
      compareText(a.name, b.name),
  );
}

/** `ipm: 2 of 3 runs failed; lowest accuracy 0.100 (ipm with factor 8)` */
function describeCounts({ name, runs, failedRuns, qualityMin, worst }: AttackCounts): string {
  const counts = `${name}: ${failedRuns} of ${amount(runs, 'run')} failed`;
  if (qualityMin === undefined) return counts;
  return `${counts}; lowest accuracy ${qualityMin.toFixed(3)}${worst === name ? '' : ` (${worst})`}`;
}
