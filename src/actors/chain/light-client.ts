/** The role `light-client`. */
import { clientRole } from './client/chart.ts';
import { script } from './light-client/script.ts';
import { transfers } from './light-client/transfers.ts';

export const lightClient = clientRole({
  name: 'light-client',
  about: 'Follows the final headers of the chain, reads its state by proofs, and pays from its account.',
  protocols: [],
  tasks: [],
  parts: [transfers, script],
});
