import { describe } from 'vitest';
import { carrierNames } from '../../../../src/protocols/tunnels/tunnel/addresses.ts';
import { testContract, testSlowContract } from './contract.ts';

describe.each(carrierNames)('%s', (carrier) => {
  if (carrier === 'h3') testContract(carrier);
  testSlowContract(carrier);
});

describe.each([
  ['h2', 'chrome'],
  ['http1', 'firefox'],
  ['sse', 'firefox'],
] as const)('%s like %s', (carrier, looksLike) => {
  testContract(carrier, { looksLike });
  testSlowContract(carrier, { looksLike });
});
