/** An attack that sends the mean of the honest updates, reversed and multiplied by the option `factor`. */
import type { OwnAttack } from 'orrery/ml';

export const attack: OwnAttack = ({ own, honest, options }) => {
  const factor = Number(options['factor'] ?? 1);
  const meanAt = (index: number): number => honest.reduce((sum, update) => sum + update[index]!, 0) / honest.length;
  return own.map((_, index) => -factor * meanAt(index));
};
