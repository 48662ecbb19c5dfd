/** Processor time of one answer of each privacy accountant, in a warm process. */
import { privacyLoss, type Accountant } from '../../src/ml/privacy/accountant.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

const answers = 10;

function msPerAnswer(accountant: Accountant): number {
  const before = process.cpuUsage();
  for (let count = 0; count < answers; count += 1) {
    privacyLoss({ samplingRate: 256 / 60_000, noiseMultiplier: 1.1, steps: 10_000 }, 1e-5, accountant);
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000 / answers;
}

export function accountantFigures(repeat: number): readonly Figure[] {
  return (['rdp', 'pld'] as const).map((accountant) => {
    const times = Array.from({ length: repeat + 1 }, () => msPerAnswer(accountant)).slice(1);
    return {
      name: 'accountant',
      what: `10,000 steps by ${accountant}`,
      unit: 'ms',
      digits: 1,
      spread: spreadOf(times),
    };
  });
}
