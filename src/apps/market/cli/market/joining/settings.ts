/**
 * Computes the settings of a node that joins an open market: those of its node.yaml, changed by the command's flags.
 */
import { resolve } from 'node:path';
import type { ValueMap } from '../../../../../kernel/codec.ts';
import { isTcpAddress, tcpAddressForm } from '../../../../../live/node/address-form.ts';
import { hasRules4, type MarketParameters } from '../../../../../protocols/market/parameters.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { countOf } from '../../../../chain/cli/flags.ts';
import { textsAt } from '../../../../chain/cli/gateway.ts';
import type { OpenNetwork } from '../../../../chain/cli/open-genesis.ts';
import { installedBy } from '../offering/installing.ts';
import type { JoinCall } from './verbs.ts';

export interface Settings {
  /** For node.yaml. */
  readonly words: ValueMap;
  readonly addresses: readonly string[];
  /** Undefined for a role without stake. */
  readonly stake: number | undefined;
  /** Undefined unless the flags name one. */
  readonly price: number | undefined;
  readonly trusted: string | undefined;
}

interface Given {
  readonly role: string;
  readonly address: string | undefined;
  readonly before: ValueMap;
  readonly network: OpenNetwork;
  readonly parameters: MarketParameters;
}

const addressesMax = 8;
const priceMax = 1_000_000;

function addressWords({ flags }: JoinCall, { address, before }: Given): ValueMap {
  const { announce, relay } = flags;
  const given = address === undefined ? [] : [address];
  const wrong = [...given, ...(flags.listen ?? []), ...(announce ?? [])].find((one) => !isTcpAddress(one));
  if (wrong !== undefined) throw new CommandRefused(`${wrong} is not ${tcpAddressForm}`);
  const bootstrap = [...new Set([...given, ...textsAt(before, 'bootstrap')])].slice(0, addressesMax);
  if (bootstrap[0] === undefined) throw new CommandRefused(`name a node of the market by ${tcpAddressForm}`);
  const host = bootstrap[0].startsWith('/ip4/127.') ? '127.0.0.1' : '0.0.0.0';
  const listen = flags.listen ?? before['listen'] ?? [`/ip4/${host}/tcp/0`];
  return { bootstrap, listen, ...(announce && { announce }), ...(relay && { relay }) };
}

function stakeRuleOf({ role, network, parameters }: Given): { path: string; least: number; usual: number } | undefined {
  const { workerStakeMin, auditorStakeMin } = parameters;
  if (role === 'auditor') return { path: 'market.auditorStake', least: auditorStakeMin, usual: 2 * auditorStakeMin };
  if (role !== 'provider') return undefined;
  return { path: 'market.workerStake', least: workerStakeMin, usual: network.workerStake ?? workerStakeMin };
}

export function settingsOf(call: JoinCall, given: Given): Settings {
  const { flags } = call;
  const { role, before, network } = given;
  const rule = stakeRuleOf(given);
  if (flags.stake !== undefined && rule === undefined) {
    const stakes = role === 'owner' && hasRules4(given.parameters) ? 'by the prices of its offers' : 'nothing';
    throw new CommandRefused(`the role ${role} stakes ${stakes}: leave out --stake`);
  }
  if (flags.price !== undefined && role !== 'provider') {
    throw new CommandRefused('only a provider has a price for its work: leave out --price');
  }
  const validators = network.founders.map(({ id }) => id).filter((id) => id.startsWith('validator-'));
  if (flags.trust !== undefined && !validators.includes(flags.trust)) {
    throw new CommandRefused(`--trust names a validator of the genesis, such as ${validators[0]}`);
  }
  const values = new Map(textsAt(before, 'set').map((one) => [one.split('=')[0]!, one.slice(one.indexOf('=') + 1)]));
  const stake = rule && countOf(flags.stake ?? values.get(rule.path) ?? `${rule.usual}`, 'the stake', rule.least);
  const price = flags.price === undefined ? undefined : countOf(flags.price, '--price', 0, priceMax);
  if (rule !== undefined) values.set(rule.path, `${stake}`);
  if (price !== undefined) values.set('market.cost', `${price}`);
  if (flags.trust !== undefined) values.set('chain.checkpointFrom', flags.trust);
  for (const [path, value] of installedBy(call, role)) values.set(path, value);
  if (flags.policy !== undefined && role !== 'owner') {
    throw new CommandRefused('only an owner has a policy: leave out --policy');
  }
  const policy = flags.policy !== undefined && { policy: resolve(flags.policy) };
  const words = { ...before, ...policy, ...addressWords(call, given), set: [...values].map((pair) => pair.join('=')) };
  return { words, addresses: textsAt(words, 'bootstrap'), stake, price, trusted: values.get('chain.checkpointFrom') };
}
