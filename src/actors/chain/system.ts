/** The chain: validators agree on a ledger under attack, and light clients verify what it says. */
import type { SystemDefinition } from '../system.ts';
import { chainView } from './explorer.ts';
import { validator } from './validator.ts';

export const chain: SystemDefinition = {
  name: 'chain',
  about: 'Validators agree on one ledger although some of them lie, and light clients verify it by proofs.',
  duties: { committee: 'validator' },
  roles: [validator],
  view: chainView,
};
