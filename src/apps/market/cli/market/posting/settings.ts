/** Reads the flags that describe a post. */

import { printable } from '../../../../../kernel/text/plain-words.ts';
import { stepsMax } from '../../../../../protocols/market/calls.ts';
import { lifeBlocksMax } from '../../../../../protocols/market/jobs/jobs.ts';
import { gasMax } from '../../../../../protocols/market/parameters.ts';
import { rateBounds } from '../../../../../protocols/market/posting/layer-contract.ts';
import type { PostInput } from '../../../../../protocols/market/posting/operations.ts';
import { roundsMax, shardsMax } from '../../../../../protocols/market/posting/shards.ts';
import { networkLimits } from '../../../../../protocols/market/work-proof/contracts.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { countOf } from '../../../../chain/cli/flags.ts';
import type { MaterialFlags } from './material.ts';

type Counts = 'batch' | 'seed' | 'steps' | 'providers' | 'rounds' | 'stepGas' | 'reward' | 'baseFeeMax' | 'lifeBlocks';

/** The flags of `orrery market post`. */
export type PostFlags = MaterialFlags & { readonly [Flag in Counts | 'layers' | 'rate' | 'name']?: string } & {
  readonly queue?: boolean;
};

function rateOf(text: string): number {
  const { minimum, maximum } = rateBounds;
  if (Number(text) >= minimum && Number(text) <= maximum) return Number(text);
  throw new CommandRefused(
    `--rate is "${printable(text)}": write a number from ${minimum} to ${maximum}, with a point`,
  );
}

/** The brackets of a list that was copied from a scenario may stay. */
const layersIn = (text: string): string[] =>
  text
    .replace(/^\s*\[(.*)\]\s*$/su, '$1')
    .split(',')
    .map((layer) => layer.trim())
    .filter((layer) => layer !== '');

/** The input of `market.post` that the flags state. Throws `CommandRefused`. */
export function settingsOf(flags: PostFlags): PostInput {
  const { name, layers, rate, queue } = flags;
  const count = (key: Counts, flag: string, least: number, most?: number): PostInput =>
    flags[key] === undefined ? {} : { [key]: countOf(flags[key], flag, least, most) };
  return {
    ...(name !== undefined && { name }),
    ...(layers !== undefined && { layers: layersIn(layers) }),
    ...(rate !== undefined && { rate: rateOf(rate) }),
    ...(queue === true && { queue }),
    ...count('batch', '--batch', 1, networkLimits.batch),
    ...count('seed', '--seed', 0, 0xffff_ffff),
    ...count('steps', '--steps', 1, stepsMax),
    ...count('providers', '--providers', 1, shardsMax),
    ...count('rounds', '--rounds', 1, roundsMax),
    ...count('stepGas', '--step-gas', 1, gasMax),
    ...count('reward', '--reward', 1),
    ...count('baseFeeMax', '--base-fee-max', 0),
    ...count('lifeBlocks', '--life-blocks', 1, lifeBlocksMax),
  };
}
