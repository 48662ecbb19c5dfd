/** A market on a chain without consensus, and the honest moves of its participants. */
import assert from 'node:assert/strict';
import { commitmentTo } from '../../../src/protocols/market/audits/beacon.ts';
import { hiddenRoot, plantOf, sealOf } from '../../../src/protocols/market/audits/seals.ts';
import type { Call, CallOf } from '../../../src/protocols/market/calls.ts';
import {
  admissionKey,
  beaconKey,
  jobIdOf,
  marketJobKey,
  marketKey,
  memberKey,
  sponsorKey,
  type MarketJob,
  type Member,
} from '../../../src/protocols/market/entries.ts';
import {
  defenderOf,
  firstHalfOf,
  hiddenRevealOf,
  nextPartOf,
  owesSecret,
  revealOf,
  disputeTurnOf,
} from '../../../src/protocols/market/jobs/duties.ts';
import { ticketChallenge, ticketTarget } from '../../../src/protocols/market/members/admission.ts';
import { hasRules2 } from '../../../src/protocols/market/parameters.ts';
import { marketProtocol } from '../../../src/protocols/market/protocol.ts';
import { rootOfCheckpoints } from '../../../src/protocols/market/work-proof/commitments.ts';
import { solveTicket } from '../../../src/protocols/market/work-proof/difficulty.ts';
import { makeJob } from '../../../src/protocols/market/work-proof/kinds.ts';
import { witnessOf } from '../../../src/protocols/market/work-proof/referee.ts';
import { segmentCount, segmentOf, stateDigest, termsOf } from '../../../src/protocols/market/work-proof/terms.ts';
import { stateAfter } from '../../../src/protocols/market/work-proof/training.ts';
import { grantConsent } from '../../../src/protocols/personal-data/consent.ts';
import { digest, TestChain, violationsOf } from '../chain/ledger/test-chain.ts';

export const auditors = ['ann', 'ben', 'cat', 'dan', 'eve', 'fay'];
export const names = ['sponsor', 'owner', 'stranger', 'wen', 'wil', ...auditors];
export const nameOf = (account: string): string => names.find((name) => digest(name) === account)!;

export const { work, state: firstState } = makeJob('surrogate', { seed: 1, stepGas: 1_000_000 });
const terms = termsOf(work);
const stepsMost = 64;
const leaseSecret = digest('lease secret');

/** The state after each step. From step `falseFrom` on, they follow from a state that was not trained. */
export function historyOf(falseFrom = Infinity): Uint8Array[] {
  const states = [firstState];
  for (let first = 0; first < stepsMost; first += 1) {
    states.push(
      first === falseFrom
        ? makeJob('surrogate', { seed: 2 }).state
        : stateAfter(work, states[first]!, { first, steps: 1 }),
    );
  }
  return states;
}

export const truth = historyOf();

export const manifestOf = (subject: string, purpose = 'training') =>
  grantConsent({
    subject: digest(subject),
    dataProduct: 'rows',
    purpose,
    retention: { from: '1970-01-01T00:00:00Z', until: '2100-01-01T00:00:00Z' },
  });

const usual = {
  auditRateBps: 0,
  auditPayBps: 500,
  probationLeases: 0,
  segments: 4,
  samples: 4,
  panel: 2,
  beaconMembers: 2,
  stakeBps: 50_000,
  draftBlocks: 6,
  offerBlocks: 4,
  leaseBlocks: 8,
  beaconBlocks: 4,
  moveBlocks: 5,
  reviewBlocks: 6,
  sweepBlocks: 16,
  leaveBlocks: 5,
  gasPerUnit: 1_000_000,
  ticketTries: 1,
  newcomerSpeed: 16_000_000,
  allowProfitableCheating: true,
};

export class TestMarket extends TestChain {
  readonly consent = manifestOf('owner').hash;

  constructor(parameters: object = {}, auditorCount = 2, others: readonly string[] = [], ledger: object = {}) {
    super({
      ...ledger,
      market: { ...usual, ...parameters },
      balances: Object.fromEntries([...names, ...others].map((name) => [name, 1_000_000])),
    });
    this.calls([
      [
        'owner',
        {
          type: 'grant-consent',
          manifest: manifestOf('owner'),
          data: terms.data,
          sponsor: digest('sponsor'),
          until: 1_000,
        },
      ],
      ['wen', this.joinAsWorker('wen')],
      ...auditors.slice(0, auditorCount).map((name) => [name, this.joinAsAuditor(name)] as const),
    ]);
  }

  /** One block, in which all calls succeed. */
  calls(list: readonly (readonly [string, Call])[]): void {
    const { block, refused } = this.block(list.map(([name, call]) => this.transaction(name, { type: 'market', call })));
    assert.deepEqual([refused.map(({ reason }) => reason), block.transactions.length], [[], list.length]);
  }

  call(name: string, call: Call): void {
    this.calls([[name, call]]);
  }

  refuses(name: string, call: Call): string | undefined {
    return this.refusal(name, { type: 'market', call });
  }

  job(id: string): MarketJob {
    return this.entry(marketJobKey(id));
  }

  member(name: string): Member {
    return this.entry(memberKey(digest(name)));
  }

  /** What the market has paid to an account, less what it has charged. */
  gain(name: string): number {
    const sum = (kind: 'market-paid' | 'market-charged') =>
      this.events(kind)
        .filter(({ account }) => account === digest(name))
        .reduce((total, { amount }) => total + Number(amount), 0);
    return sum('market-paid') - sum('market-charged');
  }

  statesOf(id: string): string[] {
    return this.events('job-moved')
      .filter(({ job, from, to }) => job === id && from !== to)
      .map(({ to }) => to);
  }

  violations(): string[] {
    return marketProtocol.invariants.flatMap((property) => violationsOf(property, this.observations));
  }

  joinAsWorker(name: string, changes: Partial<CallOf<'join'>> = {}): CallOf<'join'> {
    const admission = this.entry(admissionKey);
    const [seed, target] = [admission.seeds[0]!, ticketTarget(admission, this.entry(marketKey), this.height + 1)];
    const ticket = { seed, nonce: solveTicket(ticketChallenge(seed, digest(name)), target, 0, 100_000)! };
    return {
      type: 'join',
      role: 'worker',
      node: 'provider-00',
      stake: 100_000,
      slots: 2,
      priceMin: 0,
      commitment: null,
      ticket,
      ...changes,
    };
  }

  #secret(name: string, ahead: number): string {
    return digest(`${name} ${(this.member(name)?.commitments ?? 0) + ahead}`);
  }

  nextCommitment(name: string): string {
    return commitmentTo(digest(name), this.#secret(name, 1));
  }

  joinAsAuditor(name: string, stake = 20_000): CallOf<'join'> {
    const commitment = this.nextCommitment(name);
    return {
      type: 'join',
      role: 'auditor',
      node: 'auditor-00',
      stake,
      slots: 0,
      priceMin: 0,
      commitment,
      ticket: null,
    };
  }

  update(name: string, stake = 0): CallOf<'update'> {
    const isWorker = this.member(name)?.role !== 'auditor';
    return {
      type: 'update',
      stake,
      slots: isWorker ? 2 : 0,
      priceMin: 0,
      commitment: isWorker ? null : this.nextCommitment(name),
    };
  }

  secretOf(name: string): CallOf<'beacon'> {
    return {
      type: 'beacon',
      round: this.entry(beaconKey).round,
      secret: this.#secret(name, 0),
      next: this.nextCommitment(name),
    };
  }

  draftOf(changes: Partial<CallOf<'draft'>> = {}): CallOf<'draft'> {
    return {
      type: 'draft',
      number: this.entry(sponsorKey(digest('sponsor')))?.drafted ?? 0,
      node: 'requester-00',
      terms,
      consent: this.consent,
      artifact: stateDigest(firstState),
      purpose: 'training',
      steps: 16,
      reward: 1_600,
      speedMin: 0,
      expiresAt: this.height + 300,
      ...changes,
    };
  }

  drafted(changes: Partial<CallOf<'draft'>> = {}): string {
    const call = this.draftOf(changes);
    this.call('sponsor', call);
    return jobIdOf(digest('sponsor'), call.number);
  }

  funded(changes: Partial<CallOf<'draft'>> = {}): string {
    const job = this.drafted(changes);
    this.call('sponsor', { type: 'fund', job, baseFeeMax: 1_000 });
    return job;
  }

  assigned(job = this.funded()): string {
    this.call(nameOf(this.job(job).offer!.worker), { type: 'accept', job, offer: this.job(job).offers });
    return job;
  }

  digestsOf(job: string, history: readonly Uint8Array[]): string[] {
    const [lease, { segments }] = [this.job(job).lease!, this.entry(marketKey)];
    const firsts = Array.from(
      { length: segmentCount(lease, segments) },
      (_, index) => segmentOf(lease, segments, index).first,
    );
    return [...firsts, lease.first + lease.steps].map((step) => stateDigest(history[step]!));
  }

  committed(history = truth, job = this.assigned()): string {
    this.call(nameOf(this.job(job).lease!.worker), this.commitOf(job, history));
    return job;
  }

  rootOf(job: string, history = truth): string {
    return rootOfCheckpoints(this.digestsOf(job, history));
  }

  commitOf(job: string, history = truth): CallOf<'commit'> {
    const plain = this.rootOf(job, history);
    const root = hasRules2(this.entry(marketKey)) ? hiddenRoot(plain, leaseSecret) : plain;
    return { type: 'commit', job, lease: this.job(job).leases, root };
  }

  revealOf(job: string, history = truth): CallOf<'reveal'> {
    const parts = [job, this.job(job).lease!, this.digestsOf(job, history)] as const;
    return hasRules2(this.entry(marketKey)) ? hiddenRevealOf(...parts, leaseSecret) : revealOf(...parts);
  }

  plantIn(job: string): number | null {
    return plantOf(this.job(job).lease!.challenge!, leaseSecret, this.entry(marketKey).plantRateBps!);
  }

  showOf(job: string, history = truth, plant = this.plantIn(job)): CallOf<'show'> {
    const digests = this.digestsOf(job, history);
    const checkpoints = plant === null ? digests : digests.fill(digest('planted'), plant + 1);
    return { type: 'show', job, lease: this.job(job).leases, checkpoints };
  }

  unsealOf(job: string, root: string | null): CallOf<'unseal'> {
    return { type: 'unseal', job, lease: this.job(job).leases, root, secret: leaseSecret };
  }

  sealOf(name: string, job: string, root: string | null): CallOf<'seal'> {
    const finding = this.unsealOf(job, root);
    return { type: 'seal', job, lease: finding.lease, seal: sealOf(digest(name), finding, leaseSecret) };
  }

  /** The auditors seal these roots in one block, and unseal them in the next. */
  find(job: string, roots: Readonly<Record<string, string | null>>): void {
    this.calls(Object.entries(roots).map(([name, root]) => [name, this.sealOf(name, job, root)]));
    this.calls(Object.entries(roots).map(([name, root]) => [name, this.unsealOf(job, root)]));
  }

  giveSecrets(but: readonly string[] = []): void {
    const owing = auditors.filter((name) => owesSecret(this.entry(beaconKey), digest(name)) && !but.includes(name));
    this.calls(owing.map((name) => [name, this.secretOf(name)]));
  }

  /** In a trial, all auditors find the truth. */
  revealed(history = truth, job = this.committed(history)): string {
    if (this.job(job).lease!.challenge === null) this.giveSecrets();
    const lease = this.job(job).lease!;
    if (lease.trial?.turn === 'show') {
      this.call(nameOf(lease.worker), this.showOf(job, history));
      this.find(job, Object.fromEntries(this.seated(job).map((name) => [name, this.rootOf(job)])));
    }
    this.call(nameOf(lease.worker), this.revealOf(job, history));
    return job;
  }

  /** The names of the auditors that have no finding yet. */
  seated(job: string): string[] {
    return this.job(job)
      .lease!.seats.filter(({ finding }) => finding === null)
      .map(({ account }) => nameOf(account));
  }

  /** The sender and the call of the next move in a dispute, if each party stands by its history. */
  moveOf(id: string, defended: readonly Uint8Array[], challenged: readonly Uint8Array[]): [string, Call] {
    const job = this.job(id);
    const [{ challenger, range, middle, subject }, defender] = [job.dispute!, nameOf(defenderOf(job.dispute!))];
    const [turn, half, of] = [
      disputeTurnOf(job.dispute!),
      range.first + firstHalfOf(range).steps,
      { job: id, move: job.move },
    ];
    if (turn === 'split') return [defender, { type: 'split', ...of, middle: stateDigest(defended[half]!) }];
    if (turn === 'choose') {
      return [
        nameOf(challenger),
        { type: 'choose', ...of, half: middle === stateDigest(challenged[half]!) ? 'second' : 'first' },
      ];
    }
    const bytes =
      subject === 'delivery'
        ? defended[range.first + range.steps]!
        : witnessOf(work, defended[range.first]!, range.first);
    return [defender, nextPartOf(job, bytes)];
  }

  argue(job: string, defended: readonly Uint8Array[], challenged: readonly Uint8Array[] = truth): void {
    while (this.job(job).dispute !== null) this.call(...this.moveOf(job, defended, challenged));
  }

  /** Waits for the deadline, which a stranger claims unless the ledger's sweep comes first. */
  lapse(job: string): void {
    this.until(this.job(job).deadline - 1);
    assert.equal(this.refuses('stranger', { type: 'claim', job }), 'notOverdue');
    this.block();
    this.call('stranger', { type: 'claim', job });
  }
}
