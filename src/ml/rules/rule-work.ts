/**
 * What the rules cost: estimates of their operations, which decide virtual time, and the settings that would take too
 * long.
 */
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { fitRule, titleOf, type RobustRule } from './aggregation-rule.ts';
import { powerStepsMax, principalAxisWork } from './geometry.ts';
import { shiftsMax } from './sign-guard.ts';
import { countSubsets, smallStepsMax, subsetsMax } from './spectral-rules.ts';

/** A processor does about 10⁹ of these operations a second, so this is a quarter of an hour for one round. */
const operationsMax = 1e12;
/** Maximum number of updates that are compared pairwise; their distance matrix takes 200 MB. */
const comparedMax = 5_000;
const mdaByzantineMax = 25;

/** Comparisons to sort a column of that many numbers: n · ⌈log2(n + 1)⌉. */
const sortingWork = (count: number): number => count * (32 - Math.clz32(count));
/** Subtract, multiply and add, for each pair. */
const distances = (count: number): number => (3 * count * (count - 1)) / 2;

/** Estimated floating-point operations that a rule, with its pre-aggregation, spends on `updates` vectors. */
export function aggregationWork(rule: RobustRule, updates: number, dimensions: number): number {
  let count = updates;
  let work = 0;
  for (const step of rule.preAggregate ?? []) {
    work += dimensions * (step.name === 'nnm' ? distances(count) + count * count : 3 * count);
    if (step.name === 'bucketing') count = Math.ceil(count / step.size);
  }
  return work + workOfLastStep(fitRule(rule, updates), count, dimensions);
}

function workOfLastStep(rule: RobustRule, count: number, dimensions: number): number {
  switch (rule.name) {
    case 'average':
      return dimensions * count;
    case 'median':
    case 'file': // Its cost is unknown.
      return dimensions * sortingWork(count);
    case 'trimmed-mean':
      return dimensions * (sortingWork(count) + Math.max(0, count - 2 * rule.byzantine));
    case 'krum':
      return dimensions * distances(count);
    case 'multi-krum':
      return dimensions * (distances(count) + Math.max(0, count - rule.byzantine));
    case 'geometric-median':
      // Three for a distance, two for a weighted sum.
      return dimensions * (sortingWork(count) + 5 * count * rule.smoothingIterations);
    case 'centered-clipping':
      return dimensions * 5 * count * rule.clippingIterations;
    case 'bulyan':
      return dimensions * (distances(count) + sortingWork(count)) + count * count * count;
    case 'mda':
      return dimensions * (distances(count) + count) + (1 << Math.min(rule.byzantine, mdaByzantineMax)) * count;
    case 'monna':
      return dimensions * (sortingWork(count) + 7 * count);
    case 'meamed':
      return dimensions * (sortingWork(count) + count);
    case 'dnc': {
      const iteration = Math.min(dimensions, rule.dncCoordinates) * distances(count) + powerStepsMax * count * count;
      return dimensions * (sortingWork(count) + 4 * count) + rule.dncIterations * iteration;
    }
    case 'fltrust':
      return dimensions * 8 * count;
    case 'signguard':
      return dimensions * 4 * count + 9 * shiftsMax * count * count;
    case 'caf': {
      const steps = rule.byzantine === 0 ? 0 : smallStepsMax + 2 * rule.byzantine;
      return dimensions * (distances(count) + 2 * count) + steps * principalAxisWork(count);
    }
    case 'smea':
      return dimensions * (distances(count) + count) + countSubsets(count, rule.byzantine) * principalAxisWork(count);
  }
}

/** Why running a rule this many `times` a round would take too long, with the arithmetic; undefined if it would not. */
export function excessOf(rule: RobustRule, updates: number, dimensions: number, times: number = 1): string | undefined {
  const { name, byzantine, preAggregate = [] } = fitRule(rule, updates);
  if (name === 'mda' && byzantine > mdaByzantineMax) {
    return (
      `MDA with ${byzantine} Byzantine workers searches 2^${byzantine} subsets a round, and the limit is 2^${mdaByzantineMax}: ` +
      'lower byzantine, or take multi-krum'
    );
  }
  const remedy = 'take fewer workers a round, or put bucketing first';
  let count = updates;
  for (const step of [...preAggregate, rule]) {
    if (step.name === 'bucketing') count = Math.ceil(count / step.size);
    if (
      count <= comparedMax ||
      !['nnm', 'krum', 'multi-krum', 'bulyan', 'mda', 'dnc', 'signguard', 'caf', 'smea'].includes(step.name)
    ) {
      continue;
    }
    const table = `${groupDigits(count)}² = ${groupDigits(count * count)} distances`;
    return `${step.name} of ${groupDigits(count)} updates keeps ${table}, and the limit is ${groupDigits(comparedMax)}²: ${remedy}`;
  }
  if (name === 'smea' && countSubsets(count, byzantine) > subsetsMax) {
    return (
      `SMEA with ${byzantine} Byzantine among ${groupDigits(count)} updates tries C(${count}, ${byzantine}) subsets a round, ` +
      `and the limit is ${groupDigits(subsetsMax)}: take caf, or lower byzantine`
    );
  }
  const work = aggregationWork(rule, updates, dimensions);
  if (times * work <= operationsMax) return undefined;
  const operations = `${times === 1 ? '' : `${times} · `}${work.toExponential(1)} operations a round`;
  return (
    `${titleOf(rule)} of ${groupDigits(updates)} updates × ${groupDigits(dimensions)} weights takes ${operations}, ` +
    `and the limit is ${operationsMax.toExponential(0)}: ${remedy}`
  );
}
