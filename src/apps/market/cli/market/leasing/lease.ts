/** `orrery market lease`. */
import { toBigInt } from '../../../../../kernel/numbers/integers.ts';
import { counted, printable } from '../../../../../kernel/text/plain-words.ts';
import { defined } from '../../../../../protocols/learning/round-commit/carried.ts';
import { isPersonalStart } from '../../../../../protocols/market/data-leases/delivery.ts';
import { productKey, type Product } from '../../../../../protocols/market/data-leases/entries.ts';
import {
  isProductNamed,
  TrainingChanges,
  type LeaseInput,
} from '../../../../../protocols/market/data-leases/operations.ts';
import { hasDataLeases } from '../../../../../protocols/market/data-leases/rules.ts';
import { marketKey } from '../../../../../protocols/market/entries.ts';
import { jointProductsMax, trainingDefaults } from '../../../../../protocols/market/home/terms.ts';
import { Name } from '../../../../../protocols/personal-data/documents.ts';
import { decodeStrictly } from '../../../../../scenario/text/schema-problems.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { amountOf, decimal, type Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed, type Shown } from '../../../../chain/cli/outcomes.ts';
import { readerOf } from '../../../../chain/cli/reader.ts';
import { readState } from '../../../../chain/cli/state.ts';
import { readBytes } from '../../../../learning/cli/privacy/document-files.ts';
import { numberOf } from '../../../../learning/cli/privacy/flag-values.ts';
import { modelCommandOf } from '../party.ts';
import { awaitLease, leaseFailed, leasingNodeOf, reasonWords, shortHex, shownLease, timeoutMsOf } from './reports.ts';

const wholeFlags = ['hidden', 'seed', 'rounds', 'localEpochs'] as const;
const realFlags = ['rate', 'momentum', 'epsilon', 'delta', 'clip', 'samplingRate'] as const;

type NumberFlag = (typeof wholeFlags | typeof realFlags)[number];
type TextFlag = 'model' | 'layers' | 'loss' | 'optimizer' | 'start' | 'priceMax' | 'name';
type LeaseFlags = { readonly [Flag in NumberFlag | TextFlag]?: string } & { readonly requirePrivate?: boolean };

/** The largest value of an operation's input. */
const startMebibytesMax = 16;

const flagOf = (key: string): string => `--${key.replace(/[A-Z]/gu, (letter) => `-${letter.toLowerCase()}`)}`;

function numbersOf(flags: LeaseFlags, keys: readonly NumberFlag[], kind: 'number' | 'whole number') {
  const given = keys.filter((key) => flags[key] !== undefined);
  return Object.fromEntries(given.map((key) => [key, numberOf(flagOf(key), flags[key]!, [0, 0xffff_ffff], kind)]));
}

function refuseIdleFlags({ model, layers, loss, hidden, optimizer = 'sgd', momentum }: LeaseFlags): void {
  if (loss !== undefined && layers === undefined) throw new CommandRefused('--loss goes with --layers');
  if (hidden !== undefined && model !== 'mlp') throw new CommandRefused('--hidden goes with --model mlp');
  if (momentum !== undefined && optimizer !== 'sgd') throw new CommandRefused('--momentum goes with --optimizer sgd');
}

function nameOf({ name }: LeaseFlags): { readonly name?: string } {
  if (name === undefined) return {};
  const decoded = decodeStrictly(Name, name);
  if (decoded.kind === 'decoded') return { name };
  throw new CommandRefused(printable(`--name: ${decoded.problems[0]!.message}`));
}

function trainingOf(flags: LeaseFlags): typeof TrainingChanges.Type {
  refuseIdleFlags(flags);
  const { loss, optimizer } = flags;
  const layers = flags.layers?.split(',').map((layer) => layer.trim());
  const model = layers === undefined ? flags.model : { layers, ...(loss !== undefined && { loss }) };
  const changes = {
    ...numbersOf(flags, wholeFlags, 'whole number'),
    ...numbersOf(flags, realFlags, 'number'),
    ...(model !== undefined && { model }),
    ...(optimizer !== undefined && { optimizer }),
  };
  const decoded = decodeStrictly(TrainingChanges, changes);
  if (decoded.kind === 'decoded') return changes as typeof TrainingChanges.Type;
  const { path, message } = decoded.problems[0]!;
  throw new CommandRefused(printable(`${flagOf(String(path[1] ?? path[0]))}: ${message}`));
}

async function readOffered(call: Call): Promise<Product[]> {
  const state = await readState(await readerOf(call));
  if (!hasDataLeases(state.entry(marketKey) ?? undefined)) {
    throw new ChainFailed('declined', 'noDataLeases', reasonWords['notOnThisChain']!);
  }
  return state.under(productKey('')).flatMap(([, product]) => (product.isOffered ? [product] : []));
}

function unknownProductWords(offered: readonly Product[], unknown: readonly string[]): string {
  const quoted = unknown.map((written) => `"${printable(written)}"`).join(' or ');
  return `no product is ${quoted}; offered are: ${offered.map(({ name }) => name).join(', ') || 'none'}`;
}

function productNamed(offered: readonly Product[], written: string): Product {
  const [product, ...others] = offered.filter((one) => isProductNamed(one, written));
  if (product === undefined) {
    const words = unknownProductWords(offered, [written]);
    throw new ChainFailed('declined', 'unknownProduct', `${words}. \`orrery market jobs\` lists your earlier leases`);
  }
  if (others.length === 0) return product;
  const choices = [product, ...others]
    .map(({ id, owner, name, node }) => `${id} of account ${shortHex(owner)} (${name}@${node})`)
    .join(', ');
  throw new CommandRefused(`several products are "${printable(written)}": name one of ${choices}`);
}

const fundingAdvice = (escrow: bigint, rounds: number): string =>
  `the escrow for ${counted(rounds, 'round')} is ${escrow}, and each round has a fee. Nothing is locked: fund the ` +
  'requester, or lower --rounds';

function makeAdviceByReason(
  { name, price, roundsMin, epsilonMaxMilli }: Product,
  rounds: number,
): Record<string, string> {
  return {
    ...reasonWords,
    priceTooHigh: `a round of ${name} costs ${decimal(price)}, or its price has just risen: see --price-max`,
    tooFewRounds: `${name} is leased for at least ${counted(roundsMin, 'round')}: raise --rounds`,
    epsilonTooLarge: `${name} allows at most ε = ${epsilonMaxMilli / 1_000} for a lease: lower --epsilon`,
    insufficientFunds: fundingAdvice(toBigInt(price) * BigInt(rounds), rounds),
  };
}

function adviseRepeating(error: unknown): never {
  if (!(error instanceof ChainFailed && error.kind === 'pending')) throw error;
  throw new ChainFailed(
    error.kind,
    error.reason,
    `${error.message}. Repeat the command: it pays only once`,
    error.facts,
  );
}

/** What differs between the calls for one product and for several. `awaited` names the owners. */
type Choice = {
  readonly input: Pick<LeaseInput, 'product' | 'moreProducts' | 'priceMax'>;
  readonly advice: Readonly<Record<string, string>>;
  readonly awaited: string;
};

function chooseOne(offered: readonly Product[], written: string, rounds: number): Choice {
  const product = productNamed(offered, written);
  const awaited = `the owner of ${product.name}, for ${product.purpose}`;
  return {
    input: { product: product.id, priceMax: product.price },
    advice: makeAdviceByReason(product, rounds),
    awaited,
  };
}

/** A product that is not offered is passed on: the node declines it, unless the call repeats an earlier lease. */
function chooseSeveral(offered: readonly Product[], written: readonly string[], rounds: number): Choice {
  if (written.length > jointProductsMax) throw new CommandRefused(`name at most ${jointProductsMax} products`);
  const isPassedOn = (name: string): boolean =>
    decodeStrictly(Name, name).kind === 'decoded' && !offered.some((one) => isProductNamed(one, name));
  const products = written.filter((name) => !isPassedOn(name)).map((name) => productNamed(offered, name));

  const unknown = written.filter(isPassedOn);
  const unknownProduct = `${unknownProductWords(offered, unknown)}. Nothing is leased: name only those`;

  const escrow = products.reduce((sum, { price }) => sum + toBigInt(price) * BigInt(rounds), 0n);
  const purposes = [...new Set(products.map(({ purpose }) => purpose))].join(' and ');
  const mayMixUnits = new Set(products.map(({ shape }) => shape.rows > shape.persons)).size > 1;
  const mixed = mayMixUnits ? '. Warning: some owners weigh by their rows, and others only by their persons' : '';
  return {
    input: { product: written[0]!, moreProducts: written.slice(1) },
    advice: {
      ...reasonWords,
      insufficientFunds: fundingAdvice(escrow, rounds),
      ...(unknown.length > 0 && { unknownProduct }),
    },
    awaited: `${counted(products.length, 'owner')}, for ${purposes}. A person pays its ε at each owner that has them${mixed}`,
  };
}

/**
 * Why `privacy verify` will call the model not private. Throws `ChainFailed` if there is a reason, unless the user has
 * accepted such a model.
 */
function checkPrivacy(flags: LeaseFlags, start: Uint8Array | undefined): string[] {
  if (start === undefined || !isPersonalStart(start)) return [];

  const reason = `${printable(flags.start!)} has learned from personal rows, which the ε of this lease does not account for`;
  if (flags.requirePrivate === false) return [reason];
  const remedy = 'leave out --start, or accept such a model with --no-require-private';
  throw new ChainFailed(
    'declined',
    'personalStart',
    `the model would not be private: ${reason}. Nothing is leased: ${remedy}`,
  );
}

export async function lease(call: Call<LeaseFlags>, written: readonly string[]): Promise<Shown> {
  const { flags, terminal } = call;
  const training = trainingOf(flags);
  const name = nameOf(flags);
  const start = flags.start === undefined ? {} : { start: readBytes(flags.start, startMebibytesMax) };
  const priceMax = flags.priceMax === undefined ? undefined : amountOf(flags.priceMax, '--price-max');
  // A wrong --timeout must be refused before any money is locked.
  timeoutMsOf(call);
  const notPrivateBecause = checkPrivacy(flags, start.start);
  const node = leasingNodeOf(call);
  const offered = await readOffered(call);
  const { rounds = trainingDefaults.rounds } = training;
  const choice =
    written.length === 1 ? chooseOne(offered, written[0]!, rounds) : chooseSeveral(offered, written, rounds);

  const input = {
    ...choice.input,
    training,
    ...defined({ priceMax, requirePrivate: flags.requirePrivate }),
    ...name,
    ...start,
  };
  const { isNew, ...sent } = await node.ask('market.lease', input, choice.advice).catch(adviseRepeating);
  if (isNew) terminal.words(`Lease ${shortHex(sent.lease)} waits for ${choice.awaited}.`);
  const report = await awaitLease(call, sent, ({ status }) => status !== 'sending' && status !== 'requested');
  if (report.hasEnded && report.status !== 'settled' && !isNew) {
    const fetching = `${modelCommandOf(call, shortHex(report.lease))} with --unfinished takes its last model, and `;
    const remedy = `${report.modelRound === null ? '' : fetching}a new --name leases once more`;
    throw leaseFailed(report, `this lease was made before, and has ended early: ${remedy}`);
  }
  if (report.hasEnded && report.done === 0) throw leaseFailed(report, 'no round was confirmed');
  const { json, lines } = shownLease(report);
  const repeated = isNew ? [] : ['This lease was made before, and is not paid again. A new --name leases once more.'];
  return {
    json: { ...json, isNew, notPrivateBecause },
    lines: [...lines, ...repeated, `${modelCommandOf(call, shortHex(report.lease))} waits for its model.`],
  };
}
