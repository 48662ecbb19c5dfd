import { describe } from 'vitest';
import { carrierNames } from '../../../../src/apps/tunnels/carriers/carrier.ts';
import { testContract } from './contract.ts';

// The long suite has h3, and the carriers that look like browsers.
describe.each(carrierNames.filter((name) => name !== 'h3'))('%s', (carrier) => {
  testContract(carrier);
});
