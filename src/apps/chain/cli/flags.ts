/** The flags that the verbs of `orrery chain` share, and the values that their arguments stand for. */
import { join } from 'node:path';
import { fromBigInt, toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { changeRefusal, governedFields, type ParameterChange } from '../../../protocols/chain/ledger/parameters.ts';
import { changesMax } from '../../../protocols/chain/ledger/transactions.ts';
import { nearestWord } from '../../../scenario/nearest-word.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { Surroundings } from '../../../terminal/surroundings.ts';
import type { ModuleView } from './module-view.ts';

export interface ChainFlags {
  readonly net?: string;
  readonly node?: string;
  readonly party?: string;
  readonly tokenFile?: string;
  readonly checkpoint?: string;
  readonly json?: boolean;
  readonly from?: string;
  readonly fee?: string;
  readonly nonce?: string;
  readonly timeout?: string;
  readonly wait?: boolean;
  readonly logLevel?: string;
  readonly round?: string;
  readonly market?: boolean;
  readonly validators?: string;
  readonly account?: readonly string[];
  readonly set?: readonly string[];
}

/** One call of a verb, which may have flags of its own. */
export interface Call<OwnFlags = unknown> extends Surroundings {
  readonly flags: ChainFlags & OwnFlags;
  readonly views: readonly ModuleView[];
}

/** The network's folder: `--net`, or else `$ORRERY_CHAIN`, or else `chain`. */
export const folderOf = ({ flags, terminal }: Call): string =>
  flags.net ?? (terminal.environment['ORRERY_CHAIN'] || 'chain');

export const isName = (text: string): boolean => /^[a-z][a-z0-9-]{0,47}$/u.test(text);

/** A name stands for a wallet in the network's folder. */
export const walletFileOf = (wallet: string, call: Call): string =>
  isName(wallet) ? join(folderOf(call), 'wallets', `${wallet}.wallet`) : wallet;

const quoted = (text: string): string => `"${printable(text.slice(0, 80))}"`;

export const decimal = (amount: Unsigned): string => String(toBigInt(amount));

/** Points and commas mean different things in different countries, so only underscores may group digits. */
export function amountOf(text: string, what: string): Unsigned {
  const amount = /^\d(?:_?\d){0,99}$/u.test(text) ? fromBigInt(BigInt(text.replaceAll('_', ''))) : undefined;
  if (amount !== undefined) return amount;
  throw new CommandRefused(`${what} is ${quoted(text)}: write a whole number below 2^256, such as 1000 or 1_000`);
}

/** Parses a whole number from `least` to `most`. `what` names it in the `CommandRefused` that this throws. */
export function countOf(text: string, what: string, least: number = 0, most: number = Number.MAX_SAFE_INTEGER): number {
  const count = amountOf(text, what);
  if (typeof count === 'number' && count >= least && count <= most) return count;
  throw new CommandRefused(`${what} is ${text}: write a number from ${least} to ${most}`);
}

export const isDigest = (text: string): boolean => /^[0-9a-f]{64}$/iu.test(text);

/** Checks an id of 64 hex digits, and returns it in lower case. Throws `CommandRefused`. */
export function idOf(text: string, what: string): string {
  if (isDigest(text)) return text.toLowerCase();
  throw new CommandRefused(
    `${quoted(text)} is not the id of a ${what}: that is the id of the transaction that made it, 64 hex digits`,
  );
}

function changeOf(text: string): ParameterChange {
  const [, parameter, written] = /^([^=]*)=(.*)$/u.exec(text) ?? [];
  if (parameter === undefined) {
    throw new CommandRefused(`${quoted(text)} is not a change: write PARAMETER=VALUE, such as minimumFee=2`);
  }
  const change = { parameter, value: amountOf(written!, `the value of ${quoted(parameter)}`) };
  const refusal = changeRefusal(change);
  if (refusal === undefined) return change;
  if (refusal === 'unknownParameter') {
    const nearest = nearestWord(parameter, [...governedFields.keys()]);
    const advice = nearest === undefined ? '`orrery chain parameters` lists them' : `did you mean ${nearest}?`;
    throw new CommandRefused(`${quoted(parameter)} is not a parameter: ${advice}`);
  }
  if (refusal === 'fixedParameter') {
    throw new CommandRefused(`${parameter} keeps the value of the genesis, and cannot be changed`);
  }
  const { min, max } = governedFields.get(parameter)!;
  const range = min === max ? min : `${min} to ${max}`;
  throw new CommandRefused(`${text} is out of range: write ${max === null ? `at least ${min}` : range}`);
}

/** Parses the title and the changes of parameters of a proposal. Throws `CommandRefused`. */
export function motionOf(title: string, changes: readonly string[]): { title: string; changes: ParameterChange[] } {
  if (!/^[ -~]{0,200}$/u.test(title)) {
    throw new CommandRefused('a title has at most 200 characters, all of them printable ASCII');
  }
  if (changes.length > changesMax) {
    throw new CommandRefused(`a proposal changes ${changesMax} parameters at most: split it`);
  }
  return { title, changes: changes.map(changeOf) };
}

export const changeWords = (changes: readonly ParameterChange[]): string =>
  changes.map(({ parameter, value }) => `${parameter}=${decimal(value)}`).join(' ');
