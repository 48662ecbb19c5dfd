/** The role `light-client`. */
import { chainTrainingProtocol } from '../../protocols/chain/training/protocol.ts';
import { clientRole } from './client/chart.ts';
import { models } from './light-client/models.ts';
import { script } from './light-client/script.ts';
import { transfers } from './light-client/transfers.ts';

export const lightClient = clientRole({
  name: 'light-client',
  about: 'Follows the final headers of the chain, reads its state by proofs, and pays from its account.',
  protocols: [chainTrainingProtocol],
  tasks: [],
  parts: [transfers, script, models],
});
