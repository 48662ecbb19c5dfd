import { expect, it } from 'vitest';
import { verdictOf } from '../../../support/simulations/shipped-scenarios.ts';

it('a corrupt member keeps a ring from learning if the cross-check is off', async () => {
  const { verdict, findings } = await verdictOf('scenarios/liar-in-the-ring.yaml', 1, 'trained', {
    set: ['swarm.crossCheck=false'],
  });
  expect(verdict).not.toBe('pass');
  expect(findings.map(({ property }) => property)).toContain('atEnd accuracy >= 0.75');
});
