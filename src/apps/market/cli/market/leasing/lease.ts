/** `orrery market lease`. */
import { toBigInt } from '../../../../../kernel/integers.ts';
import { counted, printable } from '../../../../../kernel/plain-words.ts';
import { productKey, type Product } from '../../../../../protocols/market/data-leases/entries.ts';
import { TrainingChanges } from '../../../../../protocols/market/data-leases/operations.ts';
import { hasDataLeases } from '../../../../../protocols/market/data-leases/rules.ts';
import { marketKey } from '../../../../../protocols/market/entries.ts';
import { trainingDefaults } from '../../../../../protocols/market/home/terms.ts';
import { Name } from '../../../../../protocols/personal-data/documents.ts';
import { decodeStrictly } from '../../../../../scenario/schema-problems.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { amountOf, decimal, isDigest, type Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed, type Shown } from '../../../../chain/cli/outcomes.ts';
import { readerOf } from '../../../../chain/cli/reader.ts';
import { readState } from '../../../../chain/cli/state.ts';
import { readBytes } from '../../../../learning/cli/privacy/document-files.ts';
import { numberOf } from '../../../../learning/cli/privacy/flag-values.ts';
import { modelCommandOf } from '../party.ts';
import { awaitLease, leaseFailed, leasingNodeOf, reasonWords, shortId, shownLease, timeoutMsOf } from './reports.ts';

const wholeFlags = ['hidden', 'seed', 'rounds', 'localEpochs'] as const;
const realFlags = ['rate', 'momentum', 'epsilon', 'delta', 'clip', 'samplingRate'] as const;

type NumberFlag = (typeof wholeFlags | typeof realFlags)[number];
type TextFlag = 'model' | 'layers' | 'loss' | 'optimizer' | 'start' | 'priceMax' | 'name';
type LeaseFlags = { readonly [Flag in NumberFlag | TextFlag]?: string };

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

/** Any owner may choose any name, also one that looks like an id. So only one product may match. */
async function productNamed(call: Call, written: string): Promise<Product> {
  const state = await readState(await readerOf(call));
  if (!hasDataLeases(state.entry(marketKey) ?? undefined)) {
    throw new ChainFailed('declined', 'noDataLeases', reasonWords['notOnThisChain']!);
  }
  const offered = state.under(productKey('')).flatMap(([, product]) => (product.isOffered ? [product] : []));
  const isMeant = ({ id, name }: Product): boolean =>
    (name === written && !isDigest(written)) || (written.length >= 4 && id.startsWith(written.toLowerCase()));
  const [product, ...others] = offered.filter(isMeant);
  if (product === undefined) {
    const names = offered.map(({ name }) => name).join(', ') || 'none';
    const words = `no product is "${printable(written)}"; offered are: ${names}`;
    throw new ChainFailed('declined', 'unknownProduct', `${words}. \`orrery market jobs\` lists your earlier leases`);
  }
  if (others.length === 0) return product;
  const choices = [product, ...others].map(({ id, owner }) => `${id} of account ${shortId(owner)}`).join(', ');
  throw new CommandRefused(`several products are "${printable(written)}": name one of ${choices}`);
}

function adviceFor({ name, price, roundsMin, epsilonMaxMilli }: Product, rounds: number): Record<string, string> {
  const cost = `the escrow for ${counted(rounds, 'round')} is ${toBigInt(price) * BigInt(rounds)}`;
  return {
    ...reasonWords,
    priceTooHigh: `a round of ${name} costs ${decimal(price)}, or its price has just risen: see --price-max`,
    tooFewRounds: `${name} is leased for at least ${counted(roundsMin, 'round')}: raise --rounds`,
    epsilonTooLarge: `${name} allows at most ε = ${epsilonMaxMilli / 1_000} for a lease: lower --epsilon`,
    insufficientFunds: `${cost}, and each round has a fee. Nothing is locked: fund the requester, or lower --rounds`,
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

export async function lease(call: Call<LeaseFlags>, written: string): Promise<Shown> {
  const { flags, terminal } = call;
  const training = trainingOf(flags);
  const name = nameOf(flags);
  const start = flags.start === undefined ? {} : { start: readBytes(flags.start, startMebibytesMax) };
  const priceMax = flags.priceMax === undefined ? undefined : amountOf(flags.priceMax, '--price-max');
  // A wrong --timeout must be refused before any money is locked.
  timeoutMsOf(call);
  const node = leasingNodeOf(call);
  const product = await productNamed(call, written);

  const input = { product: product.id, training, priceMax: priceMax ?? product.price, ...name, ...start };
  const advice = adviceFor(product, training.rounds ?? trainingDefaults.rounds);
  const { isNew, ...sent } = await node.ask('market.lease', input, advice).catch(adviseRepeating);
  const waiting = `Lease ${shortId(sent.lease)} waits for the owner of ${product.name}, for ${product.purpose}.`;
  if (isNew) terminal.words(waiting);
  const report = await awaitLease(call, sent, ({ status }) => status !== 'sending' && status !== 'requested');
  if (report.hasEnded && report.status !== 'settled' && !isNew) {
    const fetching = `${modelCommandOf(call, shortId(report.lease))} with --unfinished takes its last model, and `;
    const remedy = `${report.modelRound === null ? '' : fetching}a new --name leases once more`;
    throw leaseFailed(report, `this lease was made before, and has ended early: ${remedy}`);
  }
  if (report.hasEnded && report.done === 0) throw leaseFailed(report, 'no round was confirmed');
  const { json, lines } = shownLease(report);
  const repeated = isNew ? [] : ['This lease was made before, and is not paid again. A new --name leases once more.'];
  return {
    json: { ...json, isNew },
    lines: [...lines, ...repeated, `${modelCommandOf(call, shortId(report.lease))} waits for its model.`],
  };
}
