/** `orrery market offer`: enrols persons at a running owner, and waits until the chain shows its offer. */
import { setTimeout as sleep } from 'node:timers/promises';
import { counted, printable } from '../../../../../kernel/text/plain-words.ts';
import { defined } from '../../../../../protocols/learning/round-commit/carried.ts';
import { dataLeaseLimits } from '../../../../../protocols/market/data-leases/fields.ts';
import { memberOperations } from '../../../../../protocols/market/exchange/party-operations.ts';
import {
  ownerAdvice,
  ownerOperations,
  type InputOf,
  type ProductView,
} from '../../../../../protocols/market/home/operations.ts';
import { policyExclusions } from '../../../../../protocols/market/home/policy.ts';
import { exclusions } from '../../../../../protocols/personal-data/store.ts';
import { CommandRefused } from '../../../../../terminal/command-refused.ts';
import { countOf, decimal, type Call } from '../../../../chain/cli/flags.ts';
import { ChainFailed, type Shown } from '../../../../chain/cli/outcomes.ts';
import { nameOf, numberOf } from '../../../../learning/cli/privacy/flag-values.ts';
import { partyOf, partyPlaceOf, type PartyNode } from '../party.ts';
import { readEnrolment, type Enrolment, type EnrolmentFlags } from './enrolment.ts';

interface OfferFlags extends EnrolmentFlags {
  readonly price?: string;
  readonly epsilonMax?: string;
  readonly roundsMin?: string;
  readonly turnBlocks?: string;
  readonly withdraw?: boolean;
  readonly approve?: string;
  readonly timeout: string;
}

const operations = { ...ownerOperations, ...memberOperations };

type OwnerNode = Pick<PartyNode<typeof operations>, 'place' | 'ask'>;

const pauseMs = 250;

const ownerFolderOf = (call: Call): string | undefined => partyPlaceOf(call, ['owner']).data;

function offerOf(product: string, flags: OfferFlags): InputOf<'market.offer'> {
  const { price, epsilonMax, roundsMin, turnBlocks, withdraw = false } = flags;
  return {
    product: nameOf('The product', product),
    withdraw,
    ...(price !== undefined && { price: countOf(price, '--price', 1) }),
    ...(epsilonMax !== undefined && { epsilonMax: numberOf('--epsilon-max', epsilonMax, [0.001, 1e6]) }),
    ...(roundsMin !== undefined && { roundsMin: countOf(roundsMin, '--rounds-min', 1, 1_000) }),
    ...(turnBlocks !== undefined && {
      turnBlocks: countOf(turnBlocks, '--turn-blocks', 1, dataLeaseLimits.turnBlocks),
    }),
  };
}

/** A node with many persons may answer too late. Each of these operations is safe to repeat. */
function patientOwner(call: Call, timeoutMs: number): OwnerNode {
  const node = partyOf(call, 'owner', operations);
  const { terminal } = call;
  return {
    place: node.place,
    async ask(name, input) {
      for (const untilMs = terminal.nowMs() + timeoutMs; ; await sleep(pauseMs)) {
        try {
          return await node.ask(name, input, ownerAdvice);
        } catch (error) {
          const isLate = error instanceof ChainFailed && (error.kind === 'pending' || error.reason === 'busy');
          if (!isLate || terminal.interrupted.aborted || terminal.nowMs() >= untilMs) throw error;
        }
      }
    },
  };
}

async function enrol(node: OwnerNode, { batches }: Enrolment, { terminal, flags }: Call<OfferFlags>): Promise<void> {
  for (const batch of batches) {
    const { persons, otherBudgets } = await node.ask('market.enrol', batch);
    terminal.words(`Enrolled ${counted(persons, 'person')} at ${node.place.node}.`);
    if (otherBudgets > 0) terminal.words(`${otherBudgets} of them get no new budget: an enrolment changes no limit.`);
  }
  if (flags.rows !== undefined) {
    terminal.words(`${flags.rows} still has the rows in the clear, and no deletion reaches it.`);
  }
}

async function provedView(
  node: OwnerNode,
  product: string,
  timeoutMs: number,
  { terminal }: Call,
): Promise<ProductView> {
  const untilMs = terminal.nowMs() + timeoutMs;
  const goesOn = 'The node keeps trying; repeat this command to see how it stands';
  for (;;) {
    const { account, products } = await node.ask('market.offers', {});
    const view = products.find((one) => one.product === product);
    if (view !== undefined && view.status !== 'pending') return view;
    if (view?.refusal === 'stillBonded') {
      const message = `the owner has left the market, and joins again once its stake is back. ${goesOn}`;
      throw new ChainFailed('pending', 'stillBonded', message, { product });
    }
    if (view?.refusal) {
      const reason = printable(view.refusal);
      const advice = ['insufficientFunds', 'unknownAccount'].includes(reason)
        ? `: send tokens for fees to ${account}`
        : '';
      throw new ChainFailed('declined', reason, `the chain refused (${reason})${advice}. ${goesOn}`, { product });
    }
    if (terminal.nowMs() >= untilMs) {
      throw new ChainFailed('pending', 'timeout', `the chain does not show the change yet. ${goesOn}`, { product });
    }
    await sleep(pauseMs);
  }
}

function exclusionLines({ excluded }: ProductView): string[] {
  const words = new Map<string, string>(Object.entries({ ...exclusions, ...policyExclusions }));
  return Object.entries(excluded).map(
    ([reason, persons]) => `${counted(persons, 'person')} left out: ${words.get(reason) ?? printable(reason)}.`,
  );
}

function approvalLines({ name, turnBlocks, unapproved }: ProductView): string[] {
  if (unapproved === undefined) return [];
  const rule = `Each lease waits nearly ${turnBlocks} blocks (--turn-blocks) for your approval.`;
  return [`${rule} \`orrery market offer ${name}\` lists them.`, ...unapproved.map((text) => printable(text))];
}

/**
 * Takes the columns of persons and of consent from the owner's policy. A node that is down is reported after the files'
 * faults.
 */
async function withPolicyColumns(call: Call<OfferFlags>, name: string, timeoutMs: number): Promise<OfferFlags> {
  const { flags } = call;
  if (flags.rows === undefined) return flags;
  let offers;
  try {
    offers = await patientOwner(call, timeoutMs).ask('market.offers', {});
  } catch (error) {
    readEnrolment(name, flags, call.terminal.words, () => ownerFolderOf(call));
    throw error;
  }
  const { person, consentColumns } = offers;
  if (person !== undefined && (flags.subjectColumn ?? person) !== person) {
    throw new CommandRefused(`the owner's policy names persons by "${printable(person)}": leave out --subject-column`);
  }
  return { ...flags, ...defined({ subjectColumn: person, policyDeclarations: consentColumns }) };
}

export async function offer(call: Call<OfferFlags>, name: string): Promise<Shown> {
  const { flags, terminal } = call;
  const input = offerOf(name, flags);
  const timeoutMs = 1_000 * countOf(flags.timeout, '--timeout', 1, 86_400);
  if (flags.approve !== undefined) {
    const approval = { product: input.product, lease: nameOf('--approve', flags.approve) };
    const { lease } = await patientOwner(call, timeoutMs).ask('market.approve', approval);
    return { json: { lease }, lines: [`Lease ${lease} is approved.`] };
  }
  const enrolment = readEnrolment(name, await withPolicyColumns(call, name, timeoutMs), terminal.words, () =>
    ownerFolderOf(call),
  );
  const node = patientOwner(call, timeoutMs);
  const { products, stake: before } = await node.ask('market.offers', {});
  if (!input.withdraw && input.price === undefined && products.every((one) => one.name !== name)) {
    throw new CommandRefused(`${name} was never offered: give the --price of a round`);
  }
  if (enrolment !== undefined) await enrol(node, enrolment, call);
  // An offer undoes `market leave`. Before version 4 of the rules, an owner has no stake and is not a member.
  if (before !== undefined && !input.withdraw) await node.ask('market.join', {});
  const purpose = enrolment && { purpose: enrolment.purpose };
  const { product } = await node.ask('market.offer', { ...input, ...purpose });
  const view = await provedView(node, product, timeoutMs, call);
  const { data: folder = null } = node.place;
  const { stake } = await node.ask('market.offers', {});
  const json = { ...view, folder, ...(stake !== undefined && { stake: decimal(stake) }) };
  const staked = stake ? [`${decimal(stake)} tokens are staked. \`orrery market leave\` takes them back.`] : [];
  if (input.withdraw) return { json, lines: [`${name} is withdrawn. Leases that have begun go on.`, ...staked] };
  if (view.status !== 'offered') {
    const message = [`${name} is not offered until it has a person that it may use.`, ...exclusionLines(view)];
    throw new ChainFailed('declined', 'noPersons', message.join(' '), { product });
  }
  const lines = [
    `${name} is offered as ${product}.`,
    `${counted(view.persons, 'person')}; ${view.price} a round; a lease has ε ≤ ${view.epsilonMax} and ` +
      `at least ${counted(view.roundsMin, 'round')}.`,
    ...exclusionLines(view),
    ...approvalLines(view),
    ...staked,
    ...(folder === null ? [] : [`The folder for \`orrery privacy spent\` and \`revoke\` is ${folder}.`]),
  ];
  return { json, lines };
}
