/** The expectation that all jobs are settled, beside jobs that an operation has posted. */
import { expect, it } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { applyProperty, satisfied } from '../../../../src/kernel/properties.ts';
import { scenarioJobsPhrase } from '../../../../src/protocols/market/exchange/liveness.ts';
import { exchangeProtocol } from '../../../../src/protocols/market/exchange/protocol.ts';

const property = exchangeProtocol.phrases.find(({ name }) => name === scenarioJobsPhrase)!;

it.each([
  { status: 'settled', state: 'model', holds: true },
  { status: 'cancelled', state: null, holds: true },
  { status: 'settled', state: null, holds: false },
  { status: 'failed', state: null, holds: false },
])('a post that is $status with the state $state: $holds', ({ status, state, holds }) => {
  const memory = property.start();
  const holdsAfter = (kind: string, data: ValueMap): boolean => {
    const observation = { sequence: 0, at: 0, node: 'requester-00', role: 'requester', honest: true, kind, data };
    return applyProperty(property, memory, observation) === satisfied;
  };
  holdsAfter('post-accepted', { job: 'posted' });
  holdsAfter('job-concluded', { job: 'generated', status: 'settled', state: 'model' });
  expect(holdsAfter('requester-finished', { requesters: 1, jobs: 1 })).toBe(false);
  expect(holdsAfter('job-concluded', { job: 'posted', name: 'mine', status, state })).toBe(holds);
  expect(holdsAfter('post-accepted', { job: 'posted' })).toBe(holds);
});
