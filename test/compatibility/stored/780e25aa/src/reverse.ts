/** An attack that sends the opposite of the honest mean, from docs/learning/robust-learning.md. */
import type { OwnAttack } from 'orrery/ml';

const normOf = (update: Float32Array) => Math.sqrt(update.reduce((sum, value) => sum + value * value, 0));

export const attack: OwnAttack = ({ own, honest, options }) => {
  const sum = own.map((_, index) => honest.reduce((total, update) => total + update[index]!, 0));
  const length = Number(options['length'] ?? 1) * Math.min(...honest.map(normOf));
  const factor = -length / (normOf(sum) || 1);
  return sum.map((value) => factor * value);
};
