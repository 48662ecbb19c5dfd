/** What a scenario may set under `peerWork`: the workload that stands in for the owners of the peers. */
import * as Schema from 'effect/Schema';
import { between, type SectionDefinition } from '../../define.ts';
import { notWith } from '../../idle-keys.ts';
import { described, withDefault } from '../../quantities.ts';
import { trainingLimits } from './rules.ts';

const Workload = Schema.Struct({
  rounds: described(
    withDefault(between(0, 10_000), 0),
    'Rounds that the first peer trains. With 0, peers work only when an owner asks.',
  ),
  authorizing: described(withDefault(between(1, 100), 100), 'How many of the following peers authorise the first.'),
  workers: described(
    withDefault(between(1, trainingLimits.workersMax), 8),
    'How many of them it chooses, nearest first.',
  ),
  samples: described(withDefault(between(40, 8_000), 200), 'Training images of the built-in digits.'),
  timeoutSeconds: Schema.optionalKey(described(between(1, 600), 'How long a round waits for a worker. Default: 3.')),
  control: described(
    withDefault(Schema.Boolean, false),
    'Whether each peer also tries to pause, stop or query another once a second, authorised or not.',
  ),
});
export type Workload = typeof Workload.Type;

export const peerWorkSection: SectionDefinition = {
  key: 'peerWork',
  about: 'Training that one peer gives to others.',
  schema: Workload,
  idleKeys: [notWith('rounds', 0, ['authorizing', 'workers', 'samples', 'timeoutSeconds', 'control'])],
};
