/** Each attack with its default parameters, and what an adversary must know for it. */
import type { Attack } from '../../../src/ml/attacks/attack.ts';

interface AttackDefinition {
  readonly name: Attack['name'] | 'label-flip';
  /** The attack with its default parameters; null if the adversary sends its training result unchanged. */
  readonly usual: Attack | null;
  readonly needs: {
    /** The update that the adversary would send if it were honest. */
    readonly own: boolean;
    /** Updates of honest workers: at least one, or two if the attack uses their spread. */
    readonly honest: boolean;
    /** The labels that `learning/train` uses. */
    readonly labels: 'given' | 'flipped';
  };
}

const nothing = { own: false, honest: false, labels: 'given' } as const;

/** All attacks. */
export const attacks: readonly AttackDefinition[] = [
  {
    name: 'sign-flip',
    usual: { name: 'sign-flip', factor: 1 },
    needs: { ...nothing, own: true },
  },
  {
    name: 'scaling',
    usual: { name: 'scaling', factor: 10 },
    needs: { ...nothing, own: true },
  },
  { name: 'gaussian', usual: { name: 'gaussian', mean: 0, deviation: 1 }, needs: nothing },
  { name: 'zero', usual: { name: 'zero' }, needs: nothing },
  {
    name: 'non-finite',
    usual: { name: 'non-finite', share: 0.01 },
    needs: { ...nothing, own: true },
  },
  {
    name: 'ipm',
    usual: { name: 'ipm', tau: 100 },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'alie',
    usual: { name: 'alie', z: null },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'min-max',
    usual: { name: 'min-max', perturbation: 'std' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'min-sum',
    usual: { name: 'min-sum', perturbation: 'std' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'mimic',
    usual: { name: 'mimic', victim: null },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'fang',
    usual: { name: 'fang', against: 'trimmed-mean' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'optimal-alie',
    usual: { name: 'optimal-alie', evaluations: 20, search: 'line' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'optimal-ipm',
    usual: { name: 'optimal-ipm', evaluations: 20, search: 'line' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'decoy',
    usual: { name: 'decoy', factor: 1_000 },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'worst-case',
    usual: { name: 'worst-case', evaluations: 60, plan: null },
    needs: { ...nothing, own: true, honest: true },
  },
  {
    name: 'label-flip',
    usual: null,
    needs: { own: true, honest: false, labels: 'flipped' },
  },
];
