/** A marketplace's genesis, and each of its blocks: outages, the participants' turns, and the real ledger. */
import { reject, save, type IssuedCommand } from '../../../authoring/actors/define.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { choose, expand, uniform, type Dice } from '../../../kernel/draws.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import { auditOf } from '../../../protocols/chain/ledger/audit.ts';
import { digestOf, type Ledger, type LedgerEvent } from '../../../protocols/chain/ledger/blocks.ts';
import { entryAt } from '../../../protocols/chain/ledger/entries.ts';
import { buildBlock, nonceOf, type Built } from '../../../protocols/chain/ledger/execution.ts';
import { genesisEventsOf, genesisOf } from '../../../protocols/chain/ledger/genesis.ts';
import { ledgerOptionsOf } from '../../../protocols/chain/ledger/options.ts';
import { planOf } from '../../../protocols/chain/ledger/plan.ts';
import { transactionId, type Transaction } from '../../../protocols/chain/ledger/transactions.ts';
import { noProfits, tokensOf } from '../../../protocols/market/economy/profits.ts';
import { sides } from '../../../protocols/market/economy/sides.ts';
import { identityStakesOf, type Side } from '../../../protocols/market/economy/strategies.ts';
import { populationOf, stakeOf, workloadOf } from '../../../protocols/market/economy/workload.ts';
import { memberKey } from '../../../protocols/market/entries.ts';
import { standInValidators } from '../../../protocols/market/options.ts';
import { makeJob } from '../../../protocols/market/work-proof/kinds.ts';
import { termsOf } from '../../../protocols/market/work-proof/terms.ts';
import { actAsAuditor } from './auditor.ts';
import { isDealer, nothingDealt, sponsorArrivals, withBlockDealt } from './dealing.ts';
import { deriveAccount, Floor, type Market, type Trader, type PendingAction, type MarketSetup } from './floor.ts';
import { marketplaceOptionsOf } from './options.ts';
import { resultsOf, closingResultsOf } from './results.ts';
import { actAsSponsor, isSponsorFinished } from './sponsor.ts';
import { actAsWorker, newIdentity } from './worker.ts';

export type Advanced = {
  readonly market: Market;
  readonly commands: readonly IssuedCommand[];
  readonly isOver: boolean;
};

/** Participants have the names that they would have as nodes. */
const roleOf: Readonly<Record<Side, string>> = { sponsor: 'requester', worker: 'provider', auditor: 'auditor' };
const turnOf = { sponsor: actAsSponsor, worker: actAsWorker, auditor: actAsAuditor } as const;

const auditBlocks = 256;
/** The chance in each block of a lease that a mortal worker dies. */
const mortality = 0.1;
const never = Number.MAX_SAFE_INTEGER;
const noSignature = new Uint8Array(64);
/** A draft that is refused for any other reason would be refused for ever. */
const passingReasons: ReadonlySet<string> = new Set(['tooManyJobs', 'stateFull']);

function participantsOf(
  { salt, options, workload }: Pick<MarketSetup, 'salt' | 'options' | 'workload'>,
  dice: Dice,
): Trader[] {
  return sides.flatMap((side) =>
    populationOf(workload, side, options[`${side}s`]).map((label, index) => {
      const name = makeNodeId(roleOf[side], index);
      return {
        name,
        side,
        label,
        strategy: options.control ? 'honest' : label,
        tactics: workload.tactics,
        account: deriveAccount(salt, name, 0),
        speed: Math.max(
          1,
          Math.round(options.speed * (1 + options.speedSpread * (2 * uniform(dice, `speed of ${name}`) - 1))),
        ),
        isMortal: side === 'worker' && index < options.deaths,
        arrivals: side === 'sponsor' ? sponsorArrivals(workload, options, index) : [],
        deals: isDealer(options, side, index),
        identities: [],
        retired: [],
        made: 0,
        busyUntil: 0,
        downUntil: null,
      };
    }),
  );
}

const announce = (floor: Floor, events: readonly LedgerEvent[], { header: { height } }: Ledger): void =>
  events.forEach(({ kind, data }) => floor.observe(kind, { ...data, height }));

export function openMarket(config: ValueMap, dice: Dice): Advanced {
  const options = marketplaceOptionsOf(config);
  const workload = workloadOf(config);
  const written = ledgerOptionsOf(config);
  const salt = digestOf('marketplace-salt', [0, 1].map(expand(dice, 'salt')));
  const participants = participantsOf({ salt, options, workload }, dice);
  const balances = {
    ...Object.fromEntries(participants.map(({ name }) => [name, written.balance])),
    ...written.balances,
  };
  const validators = Array.from({ length: standInValidators(written) }, (_, index) => makeNodeId('validator', index));
  const plan = planOf({ ...written, balances }, { validator: validators });
  const keys = {
    account: (name: string) => deriveAccount(salt, name, 0),
    vote: (name: string) => deriveAccount(salt, name, 1),
  };
  const ledger = genesisOf(plan, keys);
  const parameters = present(plan.market, "the market of a marketplace's ledger");
  const { work } = makeJob('surrogate', { seed: choose(dice, 'data', 0x7fff_ffff), stepGas: workload.stepGas });
  const setting = {
    salt,
    options,
    workload,
    parameters,
    fee: tokensOf(plan.parameters.minimumFee),
    work,
    terms: termsOf(work),
  };
  const market = {
    setting,
    ledger,
    participants,
    desks: {},
    profits: noProfits(),
    ends: {},
    ...(options.dealerJobs !== undefined && { dealt: nothingDealt }),
  };
  const floor = new Floor(market);
  for (const me of floor.participants) {
    const stake = me.side === 'sponsor' ? 0 : stakeOf(workload, me.side, work.stepGas, parameters);
    me.identities = identityStakesOf(me, stake, parameters).map((part) => newIdentity(floor, me, part));
  }
  announce(floor, genesisEventsOf(plan, keys), ledger);
  return {
    market: { ...market, participants: floor.participants, profits: floor.profits },
    commands: floor.commands,
    isOver: false,
  };
}

function drawOutage(floor: Floor, me: Trader, dice: Dice): void {
  const { outages, outageBlocks } = floor.setting.options;
  const { name, downUntil: before } = me;
  const isTraining = (): boolean =>
    floor.jobs(floor.entry(memberKey(me.account))?.jobs ?? []).some(({ status }) => status === 'assigned');
  if (before !== null) me.downUntil = floor.height < before ? before : null;
  else if (me.isMortal && isTraining() && uniform(dice, `death of ${name}`) < mortality) me.downUntil = never;
  else if (outages > 0 && uniform(dice, `outage of ${name}`) < outages) {
    me.downUntil = floor.height + 1 + choose(dice, name, outageBlocks);
  }
  if (me.downUntil === before) return;
  floor.observe('participant-absent', {
    name,
    is: me.downUntil === null ? 'back' : me.downUntil === never ? 'dead' : 'down',
  });
}

/** All bids of an account have its next nonce, so that a refused one holds nothing back. */
function candidatesOf({ ledger, bids, pending, setting: { fee } }: Floor): Transaction[] {
  const nonces = new Map<string, number>();
  const toTransaction = ({ from, action }: PendingAction): Transaction => {
    const nonce = nonces.get(from) ?? nonceOf(ledger, from);
    nonces.set(from, nonce + 1);
    return { from, nonce, fee, action, signature: noSignature };
  };
  const outbidding = bids.map(({ from, action }) => ({
    from,
    nonce: nonceOf(ledger, from),
    fee: fee + 1,
    action,
    signature: noSignature,
  }));
  return [...outbidding, ...pending.map(toTransaction)];
}

function noteRefusals(floor: Floor, candidates: readonly Transaction[], refused: Built['refused']): void {
  if (refused.length === 0) return;
  const byId = new Map(candidates.map((one) => [transactionId(one), one]));
  for (const { id, reason } of refused) {
    const { from, action } = byId.get(id)!;
    const owner = floor.ownerOf(from);
    const call = action.type === 'market' ? action.call.type : action.type;
    floor.commands.push(reject(reason, { call, participant: owner.name }));
    if ((call === 'draft' || call === 'grant-consent') && !passingReasons.has(reason)) owner.arrivals = [];
  }
}

/** Clears the desks of closed jobs, and counts how jobs and leases have ended. Call it before the events are booked. */
function countEnds(floor: Floor, before: Market['ends'], events: readonly LedgerEvent[]): Market['ends'] {
  const ends = { ...before };
  const count = (way: string): void => void (ends[way] = (ends[way] ?? 0) + 1);
  for (const {
    kind,
    data: { job, outcome, status },
  } of events) {
    const id = job as string;
    if (kind === 'lease-ended' && outcome === 'paid' && typeof floor.desks[id]?.report?.falseSegment === 'number') {
      count('false');
    }
    if (kind !== 'job-closed') continue;
    count(status as string);
    delete floor.desks[id];
  }
  return ends;
}

export function advanceMarket(market: Market, dice: Dice): Advanced {
  const floor = new Floor(market);
  for (const me of floor.participants) drawOutage(floor, me, dice);
  // Front-runners act last, when they can see what is pending. The others take turns at being first.
  const first = floor.height % floor.participants.length;
  const order = [...floor.participants.slice(first), ...floor.participants.slice(0, first)];
  for (const isLate of [false, true]) {
    for (const me of order) {
      if (me.downUntil === null && (me.strategy === 'front-runner') === isLate) turnOf[me.side](floor, me);
    }
  }
  const candidates = candidatesOf(floor);
  const { header, set } = market.ledger;
  const view = (header.epoch === set.epoch ? header.view : 0) + 1;
  const {
    executed: { events, ...ledger },
    refused,
  } = buildBlock(market.ledger, view, candidates, []);
  noteRefusals(floor, candidates, refused);
  const ends = countEnds(floor, market.ends, events);
  announce(floor, events, ledger);
  const { participants, desks, profits } = floor;
  const isOver = participants.every(
    (one) => one.side !== 'sponsor' || isSponsorFinished({ entry: (key) => entryAt(ledger.state, key) }, one),
  );
  const dealt = market.dealt && withBlockDealt(market.dealt, market.ledger, ledger);
  const after = { setting: market.setting, ledger, participants, desks, profits, ends, ...(dealt && { dealt }) };
  if (isOver || floor.height % auditBlocks === 0) {
    announce(floor, [auditOf(ledger)], ledger);
    const results = resultsOf(after);
    if (isOver) floor.observe('market-closed', { ...results, ...closingResultsOf(after) });
    // The hash of a trace leaves observations out. This makes it cover every block and the profits.
    floor.commands.push(save('head', { digest: ledger.digest, results }));
  }
  return { market: after, commands: floor.commands, isOver };
}
