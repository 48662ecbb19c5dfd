import { describe } from 'vitest';
import { carrierNames } from '../../../../src/protocols/tunnels/tunnel/addresses.ts';
import { testContract } from './contract.ts';

// The long suite has h3, and the carriers that look like browsers.
describe.each(carrierNames.filter((name) => name !== 'h3'))('%s', (carrier) => {
  testContract(carrier);
});
