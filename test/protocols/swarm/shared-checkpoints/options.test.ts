import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { checkpointsSection } from '../../../../src/protocols/swarm/shared-checkpoints/options.ts';

const decode = Schema.decodeUnknownSync(checkpointsSection.schema);

// With `keep: 1`, a peer would delete its share of the only complete checkpoint before the next one is saved.
test.for(Object.entries({ keep: 2, every: 1, vouchers: 1, attempts: 1 }))('%s is at least %i', ([key, least]) => {
  expect(decode({ [key]: least })[key]).toBe(least);
  expect(() => decode({ [key]: least - 1 })).toThrow(key);
});
