/** The commands of apps/market, for test/end-to-end/accidents. */
import { below } from '../../end-to-end/accidents/inputs.ts';
import type { Commands } from '../../end-to-end/accidents/of-systems.ts';

export const commands: Commands = {
  readers: [
    ...below('market', 'estimate, deterrence, leave, post, cancel, offer, lease, jobs, credit'),
    'chain market',
    'vm disassemble',
  ],
  writers: [
    { line: 'vm assemble factorial.asm', usedBy: 'vm run factorial.ovm --input 3' },
    { line: 'vm run factorial.asm --input 5 --out result.ovt' },
  ],
};
