/** The hunt for the known faults: its switch, its sizes, and what its roles send and observe. */
import * as Schema from 'effect/Schema';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { between, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import { described, withDefault } from '../../../src/authoring/protocols/schemas/quantities.ts';
import type { StartInput } from '../../../src/kernel/contract.ts';
import { BlockSchema } from '../../../src/protocols/chain/ledger/blocks.ts';
import { sometimes } from '../stage.ts';
import { plantNames } from './plants.ts';
import { huntInvariants, reportWords } from './properties.ts';

const size = (usual: number, most: number, about: string) => described(withDefault(between(1, most), usual), about);

const sizes = {
  blocks: size(40, 100_000, 'Blocks that the validator builds.'),
  jobs: size(12, 100_000, 'Jobs that each sponsor drafts at most.'),
  sponsors: size(3, 16, 'Accounts that draft jobs.'),
  workers: size(5, 64, 'Accounts that join as workers.'),
  auditors: size(4, 64, 'Accounts that join as auditors.'),
  strangers: size(
    2,
    16,
    'Accounts without a part, whose keys are those that source code holds: all f, all 0, all 1 and so on.',
  ),
  probes: size(20, 100_000, 'Programs and sets of votes that the prober tries.'),
};

const OptionsSchema = Schema.Struct({
  planted: described(withDefault(Schema.Literals(plantNames), 'none'), 'The fault that is planted.'),
  ...sizes,
});

export type Options = typeof OptionsSchema.Type;

export const optionsOf = ({ config }: StartInput): Options => config['knownFaults'] as Options;

export const knownFaultsProtocol = defineProtocol({
  name: 'known-faults',
  about: 'Random participants use the real market, of which a switch replaces one part by a known fault.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'of keepers and replicas', byzantine: 'any accounts' },
  messages: [defineMessage('BlockBuilt', { block: BlockSchema })],
  records: reportWords,
  section: {
    key: 'knownFaults',
    about: 'The planted fault and the workload.',
    schema: OptionsSchema,
    sizes: Object.keys(sizes),
  },
  invariants: huntInvariants,
  phrases: [sometimes('a part was tried', 'part-tried')],
  measures: [],
});
