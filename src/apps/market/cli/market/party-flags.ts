/** The flags of the commands that call the node of a party. */
import { Option } from 'commander';
import { readingFlags } from '../../../chain/cli/commands.ts';

export const partyFlags = (): Option[] => [
  new Option('--party <node>', "the party's node, where the folder has several"),
  ...readingFlags(),
];
