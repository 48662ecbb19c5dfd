/** What the framework knows of the system `chain` without loading its roles. */
import type { SystemOutline } from '../../authoring/actors/system.ts';

export const chainOutline: SystemOutline = {
  name: 'chain',
  about: 'Validators agree on one ledger although some of them lie, and light clients verify it by proofs.',
  duties: { committee: 'validator' },
};
