/** The ledger as a protocol. It has no messages: validators apply it to the blocks on which they agree. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import { toBigInt } from '../../../kernel/numbers/integers.ts';
import type { Property } from '../../../kernel/properties.ts';
import { ledgerModules } from '../../ledger-modules/modules.ts';
import { eventWords, observedEventFields, type Events } from './events.ts';
import { ledgerInvariants } from './invariants.ts';
import { ledgerSection } from './options.ts';

/** With the type of the event's data. */
const sometimes = sometimesObserved as <Kind extends keyof Events>(
  name: string,
  kind: Kind,
  holds?: (data: Events[Kind]) => boolean,
) => Property<null>;

const phrases = [
  sometimes('a transfer was finalized', 'transaction-finalized', ({ type }) => type === 'transfer'),
  sometimes('a validator registered', 'validator-registered'),
  sometimes('a vote key was replaced', 'vote-key-replaced'),
  sometimes('a validator was slashed', 'validator-slashed'),
  sometimes('a double vote was slashed', 'validator-slashed', ({ offence }) => offence === 'doubleVote'),
  sometimes(
    'unbonding stake was slashed',
    'validator-slashed',
    ({ amount, bonded }) => toBigInt(amount) > toBigInt(bonded),
  ),
  sometimes('a validator was jailed', 'validator-jailed'),
  sometimes('a validator was unjailed', 'validator-unjailed'),
  sometimes('the validator set changed', 'validators-changed'),
  sometimes('a validator joined the set', 'validators-changed', ({ joined }) => joined.length > 0),
  sometimes('a validator left the set', 'validators-changed', ({ left }) => left.length > 0),
  sometimes('stake was unbonded', 'lock-ended', ({ purpose }) => purpose === 'unbonding'),
  sometimes('a proposal was defeated', 'proposal-moved', ({ to }) => to === 'defeated'),
  sometimes('a proposal was queued', 'proposal-moved', ({ to }) => to === 'queued'),
  sometimes('a proposal was cancelled', 'proposal-moved', ({ to }) => to === 'cancelled'),
  sometimes('a vote was extended by a late quorum', 'proposal-extended'),
  sometimes('a parameter changed', 'parameter-changed'),
  sometimes('the council acted', 'council-acted'),
  sometimes('the council paused the chain', 'chain-paused'),
  sometimes('the council resumed the chain', 'chain-resumed'),
  sometimes('a round was paid', 'job-round-closed'),
  sometimes('a job finished', 'job-ended', ({ status }) => status === 'finished'),
  sometimes('a job was refunded', 'job-ended', ({ status }) => status === 'expired'),
  ...ledgerModules.flatMap((module) => module.phrases ?? []),
  sometimes('a reputation moved on the ledger', 'reputation-changed'),
  sometimes('the ledger was audited', 'ledger-audited'),
];

export const ledgerProtocol = defineProtocol({
  name: 'ledger',
  about: 'Accounts, stake, slashing, governance and training jobs, as a state machine that validators replicate.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any: the state follows from the final blocks',
    byzantine: 'any accounts, and validators with less than a third of the power',
    liars: [
      'validator',
      'light-client',
      'sponsor',
      'contributor',
      'layer-server',
      'inference-client',
      'requester',
      'owner',
    ],
  },
  messages: [],
  records: eventWords,
  recordFields: observedEventFields,
  section: ledgerSection,
  invariants: ledgerInvariants,
  phrases,
  measures: [],
});
