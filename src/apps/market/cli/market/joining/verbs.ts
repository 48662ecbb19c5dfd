/** Declares `orrery market join` and `orrery market leave`. */
import { Option } from 'commander';
import { folderFlags, repeated, type Verb } from '../../../../chain/cli/commands.ts';
import type { Call } from '../../../../chain/cli/flags.ts';
import { partyFlags } from '../party-flags.ts';

export const joiningRoles = ['provider', 'auditor', 'requester', 'owner'] as const;

export type JoinCall = Call<{
  readonly as?: string;
  readonly wallet?: string;
  readonly stake?: string;
  readonly price?: string;
  readonly listen?: readonly string[];
  readonly announce?: readonly string[];
  readonly relay?: string;
  readonly trust?: string;
  readonly acceptKeys?: boolean;
  readonly model?: readonly string[];
  readonly trainer?: string;
  readonly policy?: string;
  readonly foreignWeights?: boolean;
}>;

const joinOptions = (): Option[] => [
  new Option('--as <role>', 'the part to take (default: provider)').choices(joiningRoles),
  new Option('--wallet <wallet>', 'use the account of this wallet (default: a new one)'),
  new Option('--stake <amount>', 'what a provider or auditor stakes (default: by the genesis)'),
  new Option('--price <amount>', 'the least pay for a unit of work that a provider accepts (default: 60)'),
  repeated('--model <file>', "a TypeScript model that an owner trains when a lease names the file's stem"),
  new Option('--trainer <command>', 'a trainer that an owner runs for leases of the model "trainer"'),
  new Option('--policy <file>', "the site policy that an owner's leases obey"),
  repeated('--listen <address>', 'where the node listens (default: a free port)'),
  repeated('--announce <address>', 'the address at which others reach the node'),
  new Option('--foreign-weights', "let that trainer start from a requester's weights, as a joint lease needs"),
  new Option('--relay <mode>', '"use" where others cannot dial this machine').choices(['use', 'off']),
  new Option('--trust <validator>', "take this validator's word for a checkpoint once the genesis has expired"),
  new Option('--accept-keys', "take a renewed genesis although it changes a founder's node key"),
  new Option('--timeout <seconds>', 'how long to try to reach the chain').default('30'),
  ...folderFlags(),
];

const leaveOptions = (): Option[] => [
  new Option('--no-wait', 'end once the member has left, before its stake is back'),
  ...partyFlags(),
];

export const joiningVerbs = (): Verb[] => [
  {
    usage: 'join [genesis] [address]',
    about: 'take part in an open market until interrupted; repeat it to go on',
    example: 'genesis.json /ip4/192.0.2.1/tcp/4001 --net mine',
    flags: joinOptions,
    load: async () => (await import('./join.ts')).join,
  },
  {
    usage: 'leave',
    about: 'end the membership of a provider, auditor or owner, and get its stake back',
    example: '--net mine',
    flags: leaveOptions,
    load: async () => (await import('./leave.ts')).leave,
  },
];
